# The start of every session. S3ClientsIT runs each in an empty directory, which is also its HOME, and sets:
#   S3_URL                                     such as https://127.0.0.1:9000
#   AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY   a key that may create buckets
#   CA_FILE                                    the certificate to trust
#   BUCKET                                     a bucket that does not exist yet
# Sessions turn off the retries of their client where they can, because a retry would hide a failure.
set -eux
export LC_ALL=C.UTF-8

# The directory "in" gets names that need escaping in URLs and in XML, and a file that needs two parts of 5 MiB.
ODD='a b+c/ü?x=1&y#%25.txt'
mkdir -p 'in/a b+c' in/日本語
echo odd > "in/$ODD"
echo marks > "in/<it's>;(a)[b]~!@,.txt"
echo gone > in/gone.txt
: > in/empty
head -c 100000 /dev/urandom > in/日本語/🙂.bin
head -c 6000000 /dev/urandom > in/large.bin

# Lets S3ClientsIT encrypt the new bucket. It closes standard input when it is done.
bucket_is_created() {
  : > created
  test -t 0 || cat > /dev/null
}

# Gives a second sync one file to replace, one to add and one to delete.
change_files() {
  echo 'longer than before' > "in/$ODD"
  echo new > in/new.txt
  rm in/gone.txt
}
