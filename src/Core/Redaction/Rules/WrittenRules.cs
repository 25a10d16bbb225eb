namespace Cavra.Actors.Redaction.Rules;

/// <summary>
/// Behind a keyword of a text that people wrote stands a name or a path as often as a secret: <c>password: cred-db</c>,
/// <c>password=args.password</c>. These take the forms that hardly mean anything else.
/// </summary>
internal static class WrittenRules
{
    private const string Value = @"[""']{0,1}([^\s""'&,;]+)";

    // A digit tells a password from a variable of a program.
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

    internal static IEnumerable<RedactionRule> All() =>
    [
        .. Patterns.Select(p => PatternReader.Read("written", p)),
        // Of --secret the value is a name.
        PatternReader.Read("written", $@"(?:{BuiltInRules.Options.Replace("--secret|", "", StringComparison.Ordinal)})[ \t]{{1,8}}[""']{{0,1}}([^\s""'-][^\s""']*)")
            with { MayBeMessage = true },
    ];
}
