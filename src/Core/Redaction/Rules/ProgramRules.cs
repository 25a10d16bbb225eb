namespace Cavra.Actors.Redaction.Rules;

/// <summary>
/// Redaction rules for passwords passed as arguments to well-known programs. The same option is harmless elsewhere (<c>tar -p</c>,
/// <c>ssh -p 22</c>), so each rule applies only within a command that names its program.
/// </summary>
internal static class ProgramRules
{
    private const string Id = "argument";

    /// <summary>
    /// The separators that precede the password within an argument. An empty separator means that the whole argument is the password.
    /// </summary>
    private const string Password = "";
    private const string AfterColon = ":";
    private const string AfterPercent = "%";
    private const string AfterEquals = "=";

    private static readonly (string Programs, string Options, string Begins)[] Separate =
    [
        ("redis-cli|valkey-cli|keydb-cli", "-a|--pass", Password),
        ("mongo|mongosh|mongodump|mongorestore|mongoexport|mongoimport|mongostat|mongotop|cqlsh|rabbitmqadmin|login", "-p", Password),
        ("ldapsearch|ldapadd|ldapmodify|ldapdelete|ldapmodrdn|ldapcompare|ldapwhoami|ldapexop|ldappasswd", "-w", Password),
        ("ldappasswd", "-s|-a", Password),
        ("sqlcmd|bcp|tsql|ipmitool|mosquitto_pub|mosquitto_sub|zip|unzip", "-P", Password),
        ("snmpget|snmpgetnext|snmpwalk|snmpbulkget|snmpbulkwalk|snmpset|snmptable|snmpstatus|snmptrap", "-c|-A|-X", Password),
        ("curl", "-u|-U|--user|--proxy-user", AfterColon),
        ("smbclient|smbget|rpcclient|winexe", "-U|--user", AfterPercent),
        ("secret", "-b|--body|--value", Password),
        ("secret", "--from-literal", AfterEquals),
    ];

    // For these programs, a bare `-p` prompts for the password, so only a value attached to `-p` is a password.
    private const string Joining =
        "mysql|mysqldump|mysqladmin|mysqlcheck|mysqlimport|mysqlshow|mysqlslap|mysqlbinlog|mysqlpump|mysql_upgrade|mytop|xtrabackup|mariabackup"
        + "|mariadb|mariadb-dump|mariadb-admin|mariadb-check|mariadb-import|mariadb-show|mariadb-slap|mariadb-binlog|mariadb-backup|mariadb-upgrade"
        + "|7z|7za|7zr|7zz|rar|unrar";

    private static readonly string[] WordEnds = [" ", "\"", "'", ",", "\n"];

    // The separators between an option and its value in a shell command, in an inline JSON or YAML list, and in a YAML block list.
    private const string Apart = @"[=]{0,1}[ \t,]{0,8}";
    private const string ApartQuoted = @"\\{0,3}[""']{0,1}[ \t,]{0,8}";
    private const string NextItem = @"[""']{0,1}[ \t]{0,4}\r{0,1}\n[ \t]{0,40}-[ \t]{1,4}";

    internal static IEnumerable<RedactionRule> All()
    {
        var group = 1;
        yield return Naming(Joining, group);
        foreach (var pattern in Joined("-p")) yield return PatternReader.Read(Id, pattern) with { Within = group };
        foreach (var (programs, options, begins) in Separate)
        {
            group <<= 1;
            yield return Naming(programs, group);
            foreach (var pattern in Patterns(options.Split('|'), begins)) yield return PatternReader.Read(Id, pattern) with { Within = group };
        }

        // Also match `-u` at the end of an option cluster, as in `curl -sSu NAME:PASSWORD`.
        var curl = 1 << (1 + Array.FindIndex(Separate, s => s.Programs == "curl"));
        foreach (var value in Values(AfterColon))
            yield return PatternReader.Read(Id, $"(?: -s| -S| -k| -f| -v| -i| -L| -g| -n)[a-tv-zA-Z]{{0,8}}u{Apart}{value}") with { Within = curl };
    }

    private static RedactionRule Naming(string programs, int group) => new()
    {
        Id = Id,
        Anchors = [.. programs.Split('|').SelectMany(p => WordEnds.Select(end => Encoding.ASCII.GetBytes(p + end)))],
        MaskFrom = 0,
        Names = group,
    };

    private static IEnumerable<string> Joined(string option) =>
    [
        $@"(?: {option}|,{option})([^\s""'][^\s""']*)",
        $@"(?: {option}|,{option})\\{{0,3}}""([^""\r\n]+)",
        $@"(?: {option}|,{option})'([^'\r\n]+)",
        $@"(?:""{option})([^""\r\n]+)",
        $@"(?:'{option})([^'\r\n]+)",
    ];

    private static IEnumerable<string> Patterns(string[] options, string begins)
    {
        var plain = $"(?:{string.Join('|', options.SelectMany(o => new[] { " " + o, "," + o }))})";
        var quoted = $"(?:{string.Join('|', options.SelectMany(o => new[] { "\"" + o, "'" + o }))})";
        var any = $"{plain[..^1]}|{quoted[3..]}";
        return Values(begins).SelectMany(value => new[] { plain + Apart + value, quoted + ApartQuoted + value, any + NextItem + value });
    }

    private static IEnumerable<string> Values(string begins) => begins.Length == 0
        ? [@"([^\s""'\\-][^\s""']*)", @"\\{0,3}""([^""\r\n]+)", @"'([^'\r\n]+)"]
        :
        [
            $@"[^\s""'\\{begins}]{{0,128}}{begins}([^\s""']+)",
            $@"\\{{0,3}}""[^""\r\n{begins}]{{0,128}}{begins}([^""\r\n]+)",
            $@"'[^'\r\n{begins}]{{0,128}}{begins}([^'\r\n]+)",
        ];
}
