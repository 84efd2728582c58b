@echo off
rem Runs the command line of KeplerFS. Put this directory into PATH.
rem   JAVA_HOME                    the Java to use. Default: the one in PATH
rem   JAVA_OPTS, KEPLER_JAVA_OPTS  further options of the JVM
setlocal DisableDelayedExpansion

set "kepler_root=%~dp0.."
set "kepler_java=java.exe"
if defined JAVA_HOME for /f "delims=" %%h in ("%JAVA_HOME%") do set "kepler_java=%%~h\bin\java.exe"

rem Only Java 17 and newer ones know this option.
"%kepler_java%" --enable-native-access=ALL-UNNAMED -version <nul >nul 2>&1
if errorlevel 1 (
  echo kepler: "%kepler_java%" is missing, or older than Java 17. Install Java 17 or newer, and set JAVA_HOME to it 1>&2
  exit /b 1
)

rem Hashes and ciphers need the optimising compiler. A short command ends sooner without it.
set kepler_options=-XX:TieredStopAtLevel=1 -XX:+UseSerialGC
set "kepler_command=%~1"
if not defined kepler_command set "kepler_command=help"
rem After an option, any command may follow.
if "%kepler_command:~0,1%"=="-" set "kepler_command=node"
for %%c in (node demo bench rebuild import) do if "%kepler_command%"=="%%c" set kepler_options="@%kepler_root%\conf\kepler.options"
rem These often end before the early compilation of a node pays off.
for %%c in (put get sync cat) do if "%kepler_command%"=="%%c" set kepler_options="@%kepler_root%\conf\kepler.options" -XX:CompileThresholdScaling=4
for %%c in (mirror config) do if "%kepler_command%"=="%%c" set kepler_options="@%kepler_root%\conf\kepler.options"

rem The JVM refuses two collectors.
set | findstr /r /c:"JAVA.*=.*+UseG1GC" /c:"JAVA.*=.*+UseParallelGC" /c:"JAVA.*=.*+UseZGC" /c:"JAVA.*=.*+UseShenandoahGC" >nul
if not errorlevel 1 set kepler_options=%kepler_options% -XX:-UseSerialGC

rem The output is UTF-8, so the console gets that code page while the command runs.
set "kepler_page="
for /f "tokens=2 delims=:." %%p in ('chcp ^<nul 2^>nul') do set "kepler_page=%%p"
if defined kepler_page chcp 65001 <nul >nul

rem java.exe would expand wildcards in arguments, and replace characters that the code page of the system lacks.
set kepler_line=kepler %*
"%kepler_java%" %kepler_options% -Dfile.encoding=UTF-8 -Dkepler.caller.line=kepler_line %JAVA_OPTS% %KEPLER_JAVA_OPTS% -jar "%kepler_root%\lib\kepler.jar"
set kepler_code=%errorlevel%

if defined kepler_page chcp %kepler_page% <nul >nul
exit /b %kepler_code%
