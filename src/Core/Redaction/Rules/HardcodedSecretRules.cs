namespace Cavra.Actors.Redaction.Rules;

/// <summary>
/// Stricter keyword rules for text that people write. In such text, a keyword is followed by a name or path as often as by a secret
/// (<c>password: cred-db</c>, <c>password=args.password</c>), so these rules match only unambiguous forms.
/// </summary>
internal static class HardcodedSecretRules
{
    private const string Value = @"[""']{0,1}([^\s""'&,;]+)";

    // Requiring a digit distinguishes a password from a variable name in code.
    private const string ValueWithDigit = @"[""']{0,1}([^\s""'&,;0-9()]{0,128}[0-9][^\s""'&,;()]*)";

    private static readonly string[] Patterns =
    [
        $"(?:PASSWORD=|PASSWD=|PASSPHRASE=|MYSQL_PWD=|REDISCLI_AUTH=|SSHPASS=|_PASS=|--password=|--passphrase=){Value}",
        $@"(?:PASSWORD|PASSWD|PASSPHRASE|_PASS)[""']{{0,1}}:[ \t]{{1,8}}{Value}",
        $"(?:password=|passwd=|passphrase=|_pass=|secret=|token=|api_key=|apikey=|secret_key=|SECRET=|TOKEN=|API_KEY=|SECRET_KEY=|ACCESS_KEY=){ValueWithDigit}",
        $@"\b(?:pass=|pwd=){ValueWithDigit}",
        $@"(?:sshpass -p)[ ]{{0,1}}{Value}",
        @"(?:IDENTIFIED BY|identified by|PASSWORD)[ \t]{1,8}'([^'\r\n]+)",
        @"(?i)(?:authorization: basic |authorization: bearer |authorization: token )([A-Za-z0-9._~+/=-]{8,})",
        @"(?i)(?:x-api-key: |private-token: |x-auth-token: |x-vault-token: )([A-Za-z0-9._~+/=-]{8,})",
    ];

    internal static IEnumerable<RedactionRule> CreateRules() =>
    [
        .. Patterns.Select(p => RedactionPatternParser.Parse("written", p)),
        // Exclude `--secret`, whose value is the name of a secret.
        RedactionPatternParser.Parse("written", $@"(?:{BuiltInRedactionRules.PasswordOptions.Replace("--secret|", "", StringComparison.Ordinal)})[ \t]{{1,8}}[""']{{0,1}}([^\s""'-][^\s""']*)")
            with { MayBeMessage = true },
    ];
}
