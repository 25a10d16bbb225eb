namespace Cavra.Actors.Redaction.Rules;

/// <summary>
/// Redaction rules for passwords passed as arguments to well-known programs. The same option is harmless elsewhere (<c>tar -p</c>,
/// <c>ssh -p 22</c>), so each rule applies only within a command that names its program.
/// </summary>
internal static class PasswordArgumentRules
{
    private const string Id = "argument";

    /// <summary>
    /// The separators that precede the password within an argument. An empty separator means that the whole argument is the password.
    /// </summary>
    private const string WholeArgument = "";
    private const string AfterColon = ":";
    private const string AfterPercent = "%";
    private const string AfterEquals = "=";

    private static readonly (string Programs, string Options, string Begins)[] SeparateValuePrograms =
    [
        ("redis-cli|valkey-cli|keydb-cli", "-a|--pass", WholeArgument),
        ("mongo|mongosh|mongodump|mongorestore|mongoexport|mongoimport|mongostat|mongotop|cqlsh|rabbitmqadmin|login", "-p", WholeArgument),
        ("ldapsearch|ldapadd|ldapmodify|ldapdelete|ldapmodrdn|ldapcompare|ldapwhoami|ldapexop|ldappasswd", "-w", WholeArgument),
        ("ldappasswd", "-s|-a", WholeArgument),
        ("sqlcmd|bcp|tsql|ipmitool|mosquitto_pub|mosquitto_sub|zip|unzip", "-P", WholeArgument),
        ("snmpget|snmpgetnext|snmpwalk|snmpbulkget|snmpbulkwalk|snmpset|snmptable|snmpstatus|snmptrap", "-c|-A|-X", WholeArgument),
        ("curl", "-u|-U|--user|--proxy-user", AfterColon),
        ("smbclient|smbget|rpcclient|winexe", "-U|--user", AfterPercent),
        ("secret", "-b|--body|--value", WholeArgument),
        ("secret", "--from-literal", AfterEquals),
    ];

    // For these programs, a bare `-p` prompts for the password, so only a value attached to `-p` is a password.
    private const string AttachedValuePrograms =
        "mysql|mysqldump|mysqladmin|mysqlcheck|mysqlimport|mysqlshow|mysqlslap|mysqlbinlog|mysqlpump|mysql_upgrade|mytop|xtrabackup|mariabackup"
        + "|mariadb|mariadb-dump|mariadb-admin|mariadb-check|mariadb-import|mariadb-show|mariadb-slap|mariadb-binlog|mariadb-backup|mariadb-upgrade"
        + "|7z|7za|7zr|7zz|rar|unrar";

    private static readonly string[] NameTerminators = [" ", "\"", "'", ",", "\n"];

    // The separators between an option and its value in a shell command, in an inline JSON or YAML list, and in a YAML block list.
    private const string ShellSeparator = @"[=]{0,1}[ \t,]{0,8}";
    private const string ListSeparator = @"\\{0,3}[""']{0,1}[ \t,]{0,8}";
    private const string BlockListSeparator = @"[""']{0,1}[ \t]{0,4}\r{0,1}\n[ \t]{0,40}-[ \t]{1,4}";

    internal static IEnumerable<RedactionRule> CreateRules()
    {
        var group = 1;
        yield return CreateProgramNameRule(AttachedValuePrograms, group);
        foreach (var pattern in BuildAttachedValuePatterns("-p"))
            yield return RedactionPatternParser.Parse(Id, pattern) with { RequiredProgramGroups = group };
        foreach (var (programs, options, separator) in SeparateValuePrograms)
        {
            group <<= 1;
            yield return CreateProgramNameRule(programs, group);
            foreach (var pattern in BuildOptionPatterns(options.Split('|'), separator))
                yield return RedactionPatternParser.Parse(Id, pattern) with { RequiredProgramGroups = group };
        }

        // Also match `-u` at the end of an option cluster, as in `curl -sSu NAME:PASSWORD`.
        var curlGroup = 1 << (1 + Array.FindIndex(SeparateValuePrograms, s => s.Programs == "curl"));
        foreach (var value in BuildValuePatterns(AfterColon))
            yield return RedactionPatternParser.Parse(
                Id, $"(?: -s| -S| -k| -f| -v| -i| -L| -g| -n)[a-tv-zA-Z]{{0,8}}u{ShellSeparator}{value}") with
            { RequiredProgramGroups = curlGroup };
    }

    private static RedactionRule CreateProgramNameRule(string programs, int group) => new()
    {
        Id = Id,
        Anchors = [.. programs.Split('|').SelectMany(p => NameTerminators.Select(end => Encoding.ASCII.GetBytes(p + end)))],
        MaskFrom = 0,
        DetectedProgramGroup = group,
    };

    private static IEnumerable<string> BuildAttachedValuePatterns(string option) =>
    [
        $@"(?: {option}|,{option})([^\s""'][^\s""']*)",
        $@"(?: {option}|,{option})\\{{0,3}}""([^""\r\n]+)",
        $@"(?: {option}|,{option})'([^'\r\n]+)",
        $@"(?:""{option})([^""\r\n]+)",
        $@"(?:'{option})([^'\r\n]+)",
    ];

    private static IEnumerable<string> BuildOptionPatterns(string[] options, string separator)
    {
        var plain = $"(?:{string.Join('|', options.SelectMany(o => new[] { " " + o, "," + o }))})";
        var quoted = $"(?:{string.Join('|', options.SelectMany(o => new[] { "\"" + o, "'" + o }))})";
        var any = $"{plain[..^1]}|{quoted[3..]}";
        return BuildValuePatterns(separator)
            .SelectMany(value => new[] { plain + ShellSeparator + value, quoted + ListSeparator + value, any + BlockListSeparator + value });
    }

    private static IEnumerable<string> BuildValuePatterns(string separator) => separator.Length == 0
        ? [@"([^\s""'\\-][^\s""']*)", @"\\{0,3}""([^""\r\n]+)", @"'([^'\r\n]+)"]
        :
        [
            $@"[^\s""'\\{separator}]{{0,128}}{separator}([^\s""']+)",
            $@"\\{{0,3}}""[^""\r\n{separator}]{{0,128}}{separator}([^""\r\n]+)",
            $@"'[^'\r\n{separator}]{{0,128}}{separator}([^'\r\n]+)",
            .. separator == AfterEquals ? (string[])[@"[^\s""'\\=]{1,128}=[""']([^""'\r\n]+)"] : [],
        ];
}
