package io.keplerfs.base.policy;

import static io.keplerfs.base.policy.Policy.Verdict.ALLOW;
import static io.keplerfs.base.policy.Policy.Verdict.DENY;
import static io.keplerfs.base.policy.Policy.Verdict.NO_OPINION;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.base.Splitter;
import io.keplerfs.base.policy.Policy.Verdict;
import io.keplerfs.gateway.s3.protocol.Operation;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The JSON here has single quotes, which {@link #parse} replaces. */
class PolicyTest {
    private static final String ALLOW_ALL = "'Effect':'Allow','Principal':'*','Action':'s3:*','Resource':'*'";
    private static final String DENY_ALL = ALLOW_ALL.replace("Allow", "Deny");

    private static Policy parse(String json) {
        return Policy.parse("photos", json.replace('\'', '"'));
    }

    private static Policy of(String... statements) {
        return parse("{'Version':'2012-10-17','Statement':[{" + String.join("},{", statements) + "}]}");
    }

    private static Verdict judge(Policy policy, String user, String action, String resource) {
        return policy.judge(
                new AccessRequest(Optional.of(user).filter(id -> !id.isEmpty()), action, resource, key -> List.of()),
                new StepBudget());
    }

    private static Verdict judge(Policy policy, AccessRequest.Facts facts) {
        return policy.judge(new AccessRequest(Optional.of("ann"), "s3:GetObject", "photos/a", facts), new StepBudget());
    }

    @Test
    void aStatementNeedsItsUserItsActionAndItsResource() {
        Policy policy =
                of("'Effect':'Allow','Principal':{'AWS':'ann'},'Action':'S3:get*','Resource':'arn:aws:s3:::photos/a*'");

        assertThat(judge(policy, "ann", "s3:GetObject", "photos/a/1")).isEqualTo(ALLOW);
        assertThat(judge(policy, "bob", "s3:GetObject", "photos/a/1")).isEqualTo(NO_OPINION);
        assertThat(judge(policy, "", "s3:GetObject", "photos/a/1")).isEqualTo(NO_OPINION);
        assertThat(judge(policy, "ann", "s3:PutObject", "photos/a/1")).isEqualTo(NO_OPINION);
        assertThat(judge(policy, "ann", "s3:GetObject", "photos/A/1")).isEqualTo(NO_OPINION);
    }

    @Test
    void aDenyWinsInEveryOrder() {
        assertThat(judge(of(ALLOW_ALL, DENY_ALL), key -> List.of())).isEqualTo(DENY);
        assertThat(judge(of(DENY_ALL, ALLOW_ALL), key -> List.of())).isEqualTo(DENY);
    }

    @Test
    void theNotFormsNameAllElse() {
        Policy policy = of("'Effect':'Deny','NotPrincipal':{'AWS':'ann'},'NotAction':'s3:GetObject',"
                + "'NotResource':'arn:aws:s3:::photos/open/*'");

        assertThat(judge(policy, "", "s3:PutObject", "photos/a")).isEqualTo(DENY);
        assertThat(judge(policy, "ann", "s3:PutObject", "photos/a")).isEqualTo(NO_OPINION);
        assertThat(judge(policy, "bob", "s3:GetObject", "photos/a")).isEqualTo(NO_OPINION);
        assertThat(judge(policy, "bob", "s3:PutObject", "photos/open/a")).isEqualTo(NO_OPINION);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "{'AWS':['bob','ann']}",
                "{'AWS':'arn:aws:iam::ann:root'}",
                "{'AWS':'arn:aws:iam:::user/ann'}",
                "{'AWS':'arn:aws:iam::123456789012:user/ann'}",
                "{'CanonicalUser':'ann'}"
            })
    void aUserHasSeveralSpellings(String principal) {
        Policy policy = of(ALLOW_ALL.replace("'Principal':'*'", "'Principal':" + principal));

        assertThat(judge(policy, "ann", "s3:GetObject", "photos/a")).isEqualTo(ALLOW);
        assertThat(judge(policy, "anna", "s3:GetObject", "photos/a")).isEqualTo(NO_OPINION);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            StringEquals                 | ['a','b']              | b                         | true
            StringEquals                 | 'a*'                   | ab                        | false
            StringEquals                 | 'a'                    | ""                        | false
            StringEquals                 | '${aws:username}/'     | ann/                      | true
            StringEqualsIfExists         | 'a'                    | ""                        | true
            StringEqualsIfExists         | 'a'                    | b                         | false
            StringNotEquals              | ['a','b']              | b                         | false
            StringNotEquals              | ['a','b']              | c                         | true
            StringNotEquals              | 'a'                    | ""                        | true
            StringEqualsIgnoreCase       | 'aB'                   | Ab                        | true
            StringNotEqualsIgnoreCase    | 'aB'                   | Ab                        | false
            StringLike                   | 'a?c*'                 | abcde                     | true
            StringNotLike                | 'a*'                   | ab                        | false
            ArnLike                      | 'arn:aws:kms:*'        | arn:aws:kms:key           | true
            ArnNotEquals                 | 'arn:aws:kms:a'        | arn:aws:kms:b             | true
            NumericEquals                | 10                     | 10.0                      | true
            NumericNotEquals             | 10                     | 10                        | false
            NumericLessThan              | '10'                   | 9                         | true
            NumericLessThan              | '10'                   | 10                        | false
            NumericLessThanEquals        | '10'                   | 10                        | true
            NumericLessThanEquals        | '10'                   | 1e-999999999              | false
            NumericGreaterThan           | '10'                   | 10                        | false
            NumericGreaterThanEquals     | '10'                   | 10                        | true
            DateLessThan                 | '2030-01-01'           | 2029-12-31T23:59:59Z      | true
            DateGreaterThan              | '2030-01-01T00:00:00Z' | 2030-01-01T00:30:00+01:00 | false
            DateEquals                   | 60                     | 1970-01-01T00:01:00Z      | true
            Bool                         | false                  | false                     | true
            Bool                         | 'true'                 | false                     | false
            IpAddress                    | '10.1.0.0/15'          | 10.0.255.1                | true
            IpAddress                    | '10.1.0.0/16'          | 10.0.255.1                | false
            IpAddress                    | '10.0.0.1'             | ::ffff:10.0.0.1           | true
            IpAddress                    | '2001:db8::/32'        | 2001:db8:1::1             | true
            IpAddress                    | '0.0.0.0/0'            | ::1                       | false
            NotIpAddress                 | '10.0.0.0/8'           | 11.0.0.1                  | true
            Null                         | true                   | ""                        | true
            Null                         | true                   | a                         | false
            Null                         | 'false'                | a                         | true
            ForAllValues:StringEquals    | ['a','b']              | a b                       | true
            ForAllValues:StringEquals    | ['a','b']              | a c                       | false
            ForAllValues:StringEquals    | 'a'                    | ""                        | true
            ForAnyValue:StringEquals     | 'a'                    | c a                       | true
            ForAnyValue:StringNotEquals  | 'a'                    | c a                       | true
            ForAnyValue:StringNotEquals  | 'a'                    | ""                        | false
            """)
    void anOperatorComparesAsAtAws(String operator, String wanted, String actual, boolean holds) {
        Policy policy = of(ALLOW_ALL + ",'Condition':{'" + operator + "':{'s3:x-amz-any':" + wanted + "}}");

        assertThat(judge(policy, key -> Splitter.on(' ').omitEmptyStrings().splitToList(actual)))
                .isEqualTo(holds ? ALLOW : NO_OPINION);
    }

    @Test
    void anAttemptThatTakesTooMuchWorkIsDenied() {
        Policy policy = of(ALLOW_ALL + ",'Condition':{'StringNotLike':{'aws:Referer':'*" + "a".repeat(10_000) + "b'}}");

        assertThat(judge(policy, key -> List.of("a".repeat(100)))).isEqualTo(ALLOW);
        assertThat(judge(policy, key -> List.of("a".repeat(30_000))))
                .isEqualTo(Policy.Verdict.TOO_MUCH_WORK)
                .matches(Policy.Verdict::refuses);
    }

    @Test
    void everyConditionMustHold() {
        Policy policy = of(ALLOW_ALL + ",'Condition':{'StringEquals':{'aws:username':'ann','aws:Referer':'a'}}");

        assertThat(judge(policy, key -> List.of("a"))).isEqualTo(ALLOW);
        assertThat(judge(policy, key -> List.of("b"))).isEqualTo(NO_OPINION);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            'Allow'         | 'allow'                                                    | Effect must be
            'Effect'        | 'Efect'                                                    | Efect is not supported
            'Principal'     | 'NotPrincipal'                                             | Allow with NotPrincipal
            'Principal':'*' | 'Sid':'a'                                                  | either Principal or NotPrincipal
            'Principal':'*' | 'Principal':{}                                             | Principal is empty
            'Principal':'*' | 'Principal':{'Service':'a'}                                | Service is not supported
            'Principal':'*' | 'Principal':{'AWS':'arn:aws:iam::1:role/a'}                | role/a
            'Principal':'*' | 'Principal':{'AWS':'an*'}                                  | an*
            's3:*'          | 'iam:*'                                                    | not an action
            's3:*'          | []                                                         | Action is empty
            's3:*'          | null                                                       | needs a value
            's3:*'          | 's3:*','Action':'s3:*'                                     | occurs twice
            's3:*'          | 's3:*','NotAction':'s3:*'                                  | either Action or NotAction
            'Resource':'*'  | 'Resource':'photos/*'                                      | nor inside it
            'Resource':'*'  | 'Resource':'arn:aws:s3:::photos2/*'                        | nor inside it
            'Resource':'*'  | 'Resource':'arn:aws:s3:::photos/${jwt:sub}'                | ${jwt:sub}
            's3:*'          | 's3:*','Condition':{'BinaryEquals':{'s3:prefix':'a'}}      | BinaryEquals
            's3:*'          | 's3:*','Condition':{'NumericLike':{'s3:prefix':'1'}}       | NumericLike
            's3:*'          | 's3:*','Condition':{'NullIfExists':{'s3:prefix':true}}     | Null
            's3:*'          | 's3:*','Condition':{'StringEquals':{}}                     | is empty
            's3:*'          | 's3:*','Condition':{'StringEquals':{'aws:SourceVpc':'a'}}  | aws:SourceVpc
            's3:*'          | 's3:*','Condition':{'IpAddress':{'aws:SourceIp':'a.org'}}  | a.org
            's3:*'          | 's3:*','Condition':{'IpAddress':{'aws:SourceIp':'::/129'}} | ::/129
            's3:*'          | 's3:*','Condition':{'Bool':{'aws:SecureTransport':'no'}}   | neither true nor false
            's3:*'          | 's3:*','Condition':{'DateEquals':{'aws:EpochTime':'now'}}  | not a time
            's3:*'          | 's3:PutObject','Condition':{'Null':{'s3:ExistingObjectTag/a':true}} | does not apply
            """)
    void whatCannotBeEvaluatedIsRefusedByName(String good, String bad, String message) {
        assertThatThrownBy(() -> of(ALLOW_ALL.replace(good, bad)))
                .isInstanceOf(MalformedPolicyException.class)
                .hasMessageContaining(message);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            'Effect':'Deny','Action':'s3:GetObjects'                   | 'Resource':'arn:aws:s3:::photos/*'    | no action of S3
            'Effect':'Deny','Action':'s3:Remove*'                      | 'Resource':'*'                        | no action of S3
            'Effect':'Allow','NotAction':'s3:DeleteObjects'            | 'Resource':'*'                        | no action of S3
            'Effect':'Deny','Action':'s3:DeleteObject'                 | 'Resource':'arn:aws:s3:::photos'      | Add arn:aws:s3:::photos/*
            'Effect':'Deny','Action':['s3:ListBucket','s3:GetObject']  | 'Resource':'arn:aws:s3:::photos/*'    | s3:ListBucket
            'Effect':'Deny','Action':'s3:*'                            | 'Resource':'arn:aws:s3:::photos'      |
            'Effect':'Deny','Action':['s3:ListBucket','s3:GetObject']  | 'Resource':'arn:aws:s3:::photos*'     |
            'Effect':'Deny','Action':'s3:PutReplicationConfiguration'  | 'Resource':'arn:aws:s3:::photos'      |
            'Effect':'Deny','Action':'s3:GetObject'                    | 'NotResource':'arn:aws:s3:::photos'   |
            'Effect':'Allow','Action':['s3:GetObjects','s3:GetObject'] | 'Resource':'arn:aws:s3:::photos'      |
            """)
    void aRestrictionThatCannotApplyIsRefusedButStillLoads(String actions, String resources, String message) {
        String json = ("{'Statement':{'Principal':'*'," + actions + "," + resources + "}}").replace('\'', '"');

        assertThat(Policy.stored("photos", json).isEmpty()).isFalse();
        if (message == null) {
            assertThat(parse(json).isEmpty()).isFalse();
        } else {
            assertThatThrownBy(() -> parse(json))
                    .isInstanceOf(MalformedPolicyException.class)
                    .hasMessageContaining(message);
        }
    }

    @ParameterizedTest
    @EnumSource(Operation.class)
    void eachOperationCanBeDenied(Operation operation) {
        for (String action : List.of(operation.action(), operation.actionOnVersion())) {
            if (action.startsWith("s3:")) {
                assertThat(of(DENY_ALL.replace("s3:*", action)).denies()).isTrue();
            }
        }
    }

    @Test
    void aSlipInTheJsonIsReportedWithItsLine() {
        assertThatThrownBy(() -> parse("{\n'Statement':{" + ALLOW_ALL + ",}\n}"))
                .hasMessageContaining("not valid JSON at line 2 column");
    }

    @Test
    void whatIsNoPolicyIsRefused() {
        String valid = "{'Statement':{" + ALLOW_ALL + "}}";
        assertThat(parse(valid).isPublic()).isTrue();

        for (String text : List.of("", "{", "[]", "{}", "{Statement:[]}", valid + "{}", "[".repeat(20_000))) {
            assertThatThrownBy(() -> parse(text)).isInstanceOf(MalformedPolicyException.class);
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            'IpAddress':{'aws:SourceIp':['10.0.0.0/8','2001:db8::/32']} | false
            'IpAddress':{'aws:SourceIp':['10.0.0.0/8','0.0.0.0/1']}     | true
            'NotIpAddress':{'aws:SourceIp':'10.0.0.1'}                  | true
            'IpAddress':{'aws:Referer':'10.0.0.1'}                      | true
            'StringEquals':{'aws:userid':'ann'}                         | false
            'StringEquals':{'aws:userid':'${aws:userid}'}               | true
            'StringEqualsIfExists':{'aws:userid':'ann'}                 | true
            """)
    void onlyFixedAddressesOrUsersKeepAPolicyForEverybodyPrivate(String condition, boolean isPublic) {
        assertThat(of(ALLOW_ALL + ",'Condition':{" + condition + "}").isPublic())
                .isEqualTo(isPublic);
        assertThat(of(DENY_ALL + ",'Condition':{" + condition + "}").isPublic()).isFalse();
    }
}
