using Cavra.Actors.Redaction.Sql;

namespace Cavra.Actors.Redaction.Rules;

/// <summary>The built-in rules that detect secrets in any context: keywords, well-known token formats and private keys.</summary>
internal static class BuiltInRedactionRules
{
    internal const string PrivateKey = "private_key";

    internal static readonly string[] KeyKinds = ["", "RSA ", "EC ", "DSA ", "OPENSSH ", "ENCRYPTED "];

    private const string Keywords =
        "password|passwd|passphrase|passcode|secret|token|credential|credentials|apikey|api_key|api-key|access_key|access-key|accesskey|secret_key|secret-key"
        + "|secretkey|secret_key_base|private_key|private-key|privatekey|encryption_key|signing_key|master_key|account_key|accountkey|auth_key|authkey|session_key";

    // Matches the separator between a keyword and its value in JSON, YAML, environment listings, connection strings and their escaped
    // forms.
    private const string AssignmentPattern = @"\\{0,3}[""']{0,1}[ \t]{0,4}[:=][>=]{0,1}[ \t]{0,8}";

    // Options whose next argument is a password.
    internal const string PasswordOptions =
        "--password|--passphrase|--token|--secret|--client-secret|--api-key|--apikey|--http-password|--ftp-password|--proxy-password|--admin-password"
        + "|--db-password|--user-password|--registry-password|--master-user-password|--secret-string|--secret-key|--access-token|--auth-token|--account-key"
        + "|--sas-token|--oauth2-bearer|--proxy-pass|-storepass|-keypass|-srcstorepass|-deststorepass|-srckeypass|-destkeypass";

    /// <summary>Patterns whose match may be an ordinary word in a message rather than a secret.</summary>
    private static readonly string[] AmbiguousPatterns =
    [
        $@"(?i)(?:{Keywords}){AssignmentPattern}([^\s""'&\\][^\s""'&]*)",
        $@"(?i)(?:{PasswordOptions})[ \t]{{1,8}}[""']{{0,1}}([^\s""'-][^\s""']*)",
    ];

    private static readonly (string Id, string Pattern)[] Patterns =
    [
        ("keyword", $@"(?i)(?:{Keywords}){AssignmentPattern}\\{{0,3}}""([^""\r\n]+)"),
        ("keyword", $@"(?i)(?:{Keywords}){AssignmentPattern}\\{{0,3}}'([^'\r\n]+)"),
        // Case-sensitive, because uppercase `PWD` is the working directory.
        ("keyword", $@"\b(?:pwd|Pwd){AssignmentPattern}[""']{{0,1}}([^\s""'&]+)"),
        ("keyword", @"(?i)(?:_pass|dbpass|userpass)[""']{0,1}[ \t]{0,4}[:=][ \t]{0,4}[""']{0,1}([^\s""'&]+)"),
        // Require a quoted value, because a number or bare word after `"pass":` is a test result.
        ("keyword", @"(?i)(?:""pass"":""|""pass"": "")([^""\r\n]+)"),
        ("keyword", @"(?i)(?:<password>|<passwd>|<secret>)([^<\s][^<\r\n]*)"),
        ("keyword", @"(?:sshpass -p)[ ]{0,1}[""']{0,1}([^\s""']+)"),
        ("keyword", @"(?i)(?:password|identified by)[ \t]{1,8}'([^'\r\n]+)"),
        ("keyword", $@"(?i)(?:{PasswordOptions})[""'],[ \t]{{0,8}}[""']([^\s""'-][^\s""']*)"),
        ("keyword", @"(?:MYSQL_PWD|REDISCLI_AUTH|SSHPASS)=[""']{0,1}([^\s""']+)"),
        // Skip numbers, because a number after `pass=` is a test result.
        ("keyword", @"(?i)\b(?:pass=)[""']{0,1}([0-9]{0,64}[^\s""'&,;0-9][^\s""'&]*)"),
        ("keyword", @"(?i)(?:aws_secret_access_key|aws_session_token)[ \t]{1,4}([^\s""'=-][^\s""']*)"),
        ("argument", @"(?:-passin|-passout|-pass)[\s""',]{1,5}pass:([^\s""']+)"),
        ("argument", @"\b(?:htpasswd -)[ac-mo-zA-Z]{0,8}b[a-mo-zA-Z]{0,8}[ ]{1,4}[^\s]{1,256}[ ]{1,4}[^\s]{1,128}[ ]{1,4}[""']{0,1}([^\s""']+)"),
        ("argument", @"\b(?:htpasswd -)[ac-mo-zA-Z]{0,8}n[ac-zA-Z]{0,8}b[a-zA-Z]{0,8}[ ]{1,4}[^\s]{1,128}[ ]{1,4}[""']{0,1}([^\s""']+)"),
        ("argument", @"\b(?:htpasswd -)[ac-mo-zA-Z]{0,8}b[a-mo-zA-Z]{0,8}n[a-zA-Z]{0,8}[ ]{1,4}[^\s]{1,128}[ ]{1,4}[""']{0,1}([^\s""']+)"),
        ("argument", @"\b(?:rabbitmqctl add_user |rabbitmqctl change_password )[^\s]{1,128}[ ]{1,4}[""']{0,1}([^\s""']+)"),
        ("argument", @"\b(?:sqlplus )-{0,1}[sSlL]{0,2}[ ]{0,4}[A-Za-z0-9_$#.]{1,128}/([^\s""'@]+)"),
        ("authorization", @"(?i)(?:authorization)\\{0,3}[""']{0,1}[ \t]{0,4}[:=][ \t]{0,8}\\{0,3}[""']{0,1}([^""'\r\n]+)"),
        ("authorization", @"(?i)\b(?:bearer )[ ]{0,3}([A-Za-z0-9._~+/=-]{16,})"),
        ("cookie", @"(?i)(?:cookie:)[ \t]{0,8}([^""'\r\n]+)"),
        ("url_password", @"(?:://)[^\s/@:""'<>]{0,128}:([^\s/@""'<>]{1,256})@"),
        ("url_password", @"(?:jdbc:oracle:thin:|jdbc:oracle:oci:)[A-Za-z0-9_$#.]{1,128}/([^\s@]{1,256})@"),
        ("aws_access_key", "(?:AKIA|ASIA|ABIA|ACCA)[0-9A-Z]{16}"),
        ("cavra_token", @"\b(?:cavra_)[0-9A-Za-z]{40,}"),
        ("github_token", "(?:ghp_|gho_|ghu_|ghs_|ghr_)[A-Za-z0-9]{30,}"),
        ("github_token", "github_pat_[A-Za-z0-9_]{22,}"),
        ("gitlab_token", "(?:glpat-|gldt-|glrt-|glptt-|glcbt-|glsoat-|glffct-|glft-)[A-Za-z0-9_.-]{16,}"),
        ("slack_token", "(?:xoxa-|xoxb-|xoxe-|xoxo-|xoxp-|xoxr-|xoxs-|xoxe.|xapp-1-)[A-Za-z0-9-]{10,}"),
        (
            "webhook",
            "(?:hooks.slack.com/services/|discord.com/api/webhooks/|discordapp.com/api/webhooks/|webhook.office.com/webhookb2/)([A-Za-z0-9/@_-]{16,})"
        ),
        ("jwt", @"\b(?:eyJ)[A-Za-z0-9_-]{8,1024}\.[A-Za-z0-9_.-]{8,}"),
        ("vault_token", @"\b(?:hvs\.|hvb\.|hvr\.)[A-Za-z0-9_-]{20,}"),
        ("google_key", "(?:AIza)[0-9A-Za-z_-]{35}"),
        ("google_key", @"(?:ya29\.|GOCSPX-)[0-9A-Za-z_-]{20,}"),
        ("stripe_key", "(?:sk_live_|rk_live_|sk_test_|rk_test_|whsec_)[0-9A-Za-z]{16,}"),
        ("api_token", @"\b(?:sk-)[A-Za-z0-9_-]{20,}"),
        ("api_token", @"\b(?:SG\.)[A-Za-z0-9_-]{16,64}\.[A-Za-z0-9_-]{16,}"),
        (
            "api_token",
            @"\b(?:npm_|hf_|pypi-|dop_v1_|doo_v1_|dor_v1_|shpat_|shpca_|shpss_|lin_api_|glsa_|glc_|ATATT3|dckr_pat_|nfp_|figd_|pat-na1-|PMAK-|NRAK-|dp\.pt\.|dp\.st\.|sbp_|rubygems_)[A-Za-z0-9_=.-]{20,}"
        ),
        ("api_token", @"\b(?:dapi)[0-9a-f]{32}"),
        ("api_token", @"\b(?:AGE-SECRET-KEY-1)[0-9A-Z]{40,}"),
        ("api_token", @"(?:\.atlasv1\.)[A-Za-z0-9_-]{40,}"),
        ("azure_sas", @"(?:\?sig=|&sig=)([A-Za-z0-9%+/=_-]{32,})"),
        ("azure_sas", "(?i)(?:sharedaccesskey=|sharedaccesssignature=)([^\\s\"';]+)"),
        ("password_hash", @"(?:\$2a\$|\$2b\$|\$2y\$)[0-9]{2}\$[./A-Za-z0-9]{53}"),
        ("password_hash", @"(?:\$1\$|\$5\$|\$6\$|\$y\$|\$argon2id\$|\$argon2i\$|\$scrypt\$|SCRAM-SHA-256\$)[./A-Za-z0-9$=,:+-]{20,}"),
    ];

    internal static ImmutableArray<RedactionRule> All { get; } = CreateRules();

    private static ImmutableArray<RedactionRule> CreateRules()
    {
        var rules = ImmutableArray.CreateBuilder<RedactionRule>();
        foreach (var pattern in AmbiguousPatterns)
            rules.Add(RedactionPatternParser.Parse("keyword", pattern) with { MayBeMessage = true, MayBePlain = true });
        foreach (var (id, pattern) in Patterns)
        {
            var rule = RedactionPatternParser.Parse(id, pattern);
            // A value of several parts can be incomplete when it ends, and would then be judged although it has not matched.
            rules.AddRange(TokenRules.RestrictInsideWords(rule with { MayBePlain = id == "keyword" && rule.MaskTo == rule.MaskFrom + 1 }));
        }

        rules.Add(TokenRules.CreateUrlRule());
        rules.AddRange(PasswordArgumentRules.CreateRules());
        rules.AddRange(SqlRedactionRules.CreateRules());
        rules.AddRange(SettingRedactionRules.CreateRules());
        rules.AddRange(CredentialFileRedactionRules.CreateRules());
        rules.Add(RedactionPatternParser.Parse(
            PrivateKey, "-----BEGIN [A-Z0-9 ]{0,64}-{5}") with
        { RequiredText = "PRIVATE KEY"u8.ToArray(), IsPemBlock = true });
        rules.Add(RedactionPatternParser.Parse(PrivateKey, $"(?:{string.Join('|', GetEncodedPemHeaders())})[A-Za-z0-9+/=_-]*"));
        return rules.ToImmutable();
    }

    // Returns the base64-encoded BEGIN lines of private keys, as found in a kubeconfig's `client-key-data`.
    private static IEnumerable<string> GetEncodedPemHeaders()
    {
        foreach (var kind in KeyKinds)
        {
            var bytes = Encoding.ASCII.GetBytes($"-----BEGIN {kind}PRIVATE KEY");
            yield return Convert.ToBase64String(bytes[..(bytes.Length / 3 * 3)]);
        }
    }
}
