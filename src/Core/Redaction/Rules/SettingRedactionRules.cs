using Cavra.Actors.Redaction.Settings;

namespace Cavra.Actors.Redaction.Rules;

/// <summary>
/// Rules for configuration files: the anchors of the line scanners, and directives in which only the position identifies a secret. They mask
/// output, but are not certain enough to refuse a command or a runbook.
/// </summary>
internal static class SettingRedactionRules
{
    internal const string Id = "setting";

    private const string Gap = @"[ \t]{1,64}";
    private const string Word = @"[^\s]{1,128}" + Gap;
    private const string Value = @"[""']{0,1}([^\s""']+)";
    private const string User = @"[\w.@+""-]{1,128}:";
    private const string RelayLogin = @"[\w.\]-]{0,64}[:0-9]{0,6}" + Gap + @"[A-Za-z][\w.@+-]{0,128}:([^\s/:(][^\s]*)";

    // Logs have similar lines, so the password must look like one.
    private const string OtherRelay = @"(?:smtp\.|\.com\]|\.net\]|\.org\]|\.io\]|:587|:465|:2525|\]:25)" + RelayLogin;

    private static readonly string[] Directives =
    [
        // HAProxy and Monit
        $"(?:stats){Gap}auth{Gap}{User}{Value}",
        $@"(?:allow){Gap}[a-fA-F]{{0,8}}[g-zG-Z][\w-]{{0,64}}:{Value}",
        // ProFTPD
        $"(?:SQLConnectInfo){Gap}{Word}{Word}{Value}",
        $@"(?:LDAPBindDN){Gap}""[^""\r\n]{{1,200}}""{Gap}{Value}",
        // Postfix's sasl_passwd
        $@"(?:\[smtp\.|\[mail\.|\[relay\.){RelayLogin}",
        // Cisco
        $@"(?:enable secret){Gap}([^\r\n]+)",
        // Smart cards
        @"(?:pin=|pin =)[ ""]{0,2}([0-9]{4,})",
        // Net-SNMP
        $"(?:rocommunity|rwcommunity|trapcommunity|snmp-server community)6{{0,1}}{Gap}{Value}",
        $"(?:com2sec)6{{0,1}}{Gap}{Word}{Word}{Value}",
        $"(?:trapsink|trap2sink|informsink){Gap}{Word}{Value}",
        $@"(?:createUser){Gap}{Word}[MS][DH][5A][0-9-]{{0,4}}{Gap}([^\r\n]+)",
        // Network UPS Tools, Redis ACLs, Erlang and Squid
        $"(?:MONITOR){Gap}{Word}[0-9]{{1,2}}{Gap}{Word}{Value}",
        $@"(?:user ){Word}o[nf]{{1,2}} [^>\r\n]{{0,200}}>([^\s]+)",
        $@"(?:user ){Word}[+~][^>\r\n]{{1,200}}>([^\s]+)",
        $"(?:-setcookie|cachemgr_passwd){Gap}{Value}",
    ];

    private static readonly string[] Patterns =
    [
        $@"(?:insecure-password){Gap}{Value}",
        // ipsec.secrets
        $@"(?:: PSK|:PSK|: EAP|: XAUTH|: NTLM){Gap}""([^""\r\n]+)",
        $@"(?:: PSK|:PSK){Gap}([^\s""]{{8,}})",
        // Logins in other settings
        $@"(?:= static:| login=){User}([^\s\[]+)",
        $@"(?i)(?:dsn|data_source_name|datasource)[""' \t:=]{{1,64}}{User}([^\s/@]{{1,128}})@",
        // Docker Compose quotes a malformed line of an environment file.
        @"(?:: unterminated quoted value |"" in variable name |: Invalid template: )([^\r\n]+)",
        // Hashes in htpasswd, LDAP and PgBouncer files
        @"(?:\$apr1\$|\{SHA\}|\{SSHA\}|\{SSHA256\}|\{SSHA512\}|\{PLAIN\})([^\s""':]{4,})",
        @"(?:"" ""md5)([0-9a-f]{32})",
        @"(?:userPassword::|olcRootPW::) ([^\s]+)",
    ];

    internal static IEnumerable<RedactionRule> CreateRules() =>
    [
        CreateScannerRule(LineScannerKind.Settings, SettingScanner.Anchors.Split('|')),
        CreateScannerRule(LineScannerKind.CredentialLines, CredentialFileNames.Anchors),
        .. Directives.Select(pattern => RedactionPatternParser.Parse(Id, pattern)).Select(RequireLineStart),
        .. Patterns.Select(pattern => RedactionPatternParser.Parse(Id, pattern)),
        RedactionPatternParser.Parse(Id, OtherRelay) with { CheckValue = (value, _) => LooksLikePassword(value) },
    ];

    private static bool LooksLikePassword(ReadOnlySpan<byte> value)
    {
        Span<char> text = stackalloc char[value.Length];
        Encoding.Latin1.GetChars(value, text);
        var isSecret = SettingValueClassifier.IsSecret(text, Secrecy.Likely);
        text.Clear();
        return isSecret;
    }

    private static RedactionRule CreateScannerRule(LineScannerKind scanner, IEnumerable<string> anchors) =>
        new() { Id = Id, Anchors = [.. anchors.Select(Encoding.ASCII.GetBytes)], IgnoreCase = true, MaskFrom = 0, Scanner = scanner };

    private static RedactionRule RequireLineStart(RedactionRule rule) => rule with { CheckContext = before => StartsLine(rule, before) };

    private static bool StartsLine(RedactionRule rule, ReadOnlySpan<byte> before)
    {
        var line = before[(before.LastIndexOf((byte)'\n') + 1)..];
        Span<char> text = stackalloc char[line.Length];
        Encoding.Latin1.GetChars(line, text);
        var startsLine = false;
        foreach (var anchor in rule.Anchors)
            startsLine |= line.EndsWith(anchor) && SettingSyntax.IsLinePrefix(text[..^anchor.Length]);
        text.Clear();
        return startsLine;
    }
}
