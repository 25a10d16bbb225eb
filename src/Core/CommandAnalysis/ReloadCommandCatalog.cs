using System.Text.RegularExpressions;
using Cavra.Actors.CommandAnalysis.Sql;

namespace Cavra.Actors.CommandAnalysis;

/// <summary>The calls that start or restart a service, or make it read its configuration again.</summary>
internal static partial class ReloadCommandCatalog
{
    private const string Options = @"( -\S+( [^-\s]\S*)?)*";
    private const string Switches = @"( -\S+)*";
    private const string Rest = @"( \S+)*";
    private const string Hangup = "(-|-s |--signal[ =])(1|HUP|SIGHUP)";
    private const string ServiceVerb = "(start|restart|reload|force-reload|try-restart|condrestart|graceful|(try-)?reload-or-restart)";

    public static bool IsReload(AnalyzedCommand command) => IsReload(FormatCall(command)) || IsSqlReload(command);

    /// <summary>Returns whether the first call stops what the second one starts again.</summary>
    public static bool IsRestart(AnalyzedCommand stop, AnalyzedCommand start) =>
        IsReload(start) && $"{FormatCall(stop)} ".Replace(" stop ", " start ", StringComparison.Ordinal) == $"{FormatCall(start)} ";

    /// <summary>Returns whether a reload does the same when it runs again. A second start does nothing, and process IDs are reused.</summary>
    public static bool IsRepeatable(AnalyzedCommand command) => command.Program == "kill"
        ? command.Arguments[^1].Dynamic
        : command.Arguments.All(word => word.Text != "start");

    private static bool IsReload(string call) => CallRegex().IsMatch(call);

    private static bool IsSqlReload(AnalyzedCommand command)
    {
        var dialect = command.Program == "psql" ? SqlDialect.Postgres : SqlDialect.MySql;
        var changes = SqlArgumentExtractor.FindSqlTexts(command.Program, command.Arguments)
            .SelectMany(sql => sql.Text.Split(';', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries))
            .Where(statement => !ReadOnlySqlParser.IsReadOnly(statement, dialect)).ToList();
        return changes.Count > 0 && changes.TrueForAll(statement => IsReloadStatement(statement, dialect));
    }

    private static bool IsReloadStatement(string statement, SqlDialect dialect)
    {
        var tokens = SqlTokenizer.Tokenize(statement, dialect);
        return !tokens.IsAmbiguous && StatementRegex().IsMatch(string.Join(' ', tokens.Items.Select(token => token.Text)).Trim());
    }

    private static string FormatCall(AnalyzedCommand command)
    {
        var program = command.Path.StartsWith("/etc/init.d/", StringComparison.Ordinal) ? $"service {command.Program}" : command.Program;
        return string.Join(' ', command.Arguments.Select(FormatWord).Prepend(program));
    }

    private static string FormatWord(ShellWord word) => word.Dynamic || word.Text.Length == 0 || word.Text.Any(char.IsWhiteSpace) ? "?" : word.Text;

    [GeneratedRegex(
        @"\A("
        + $"systemctl{Switches} ({ServiceVerb}|daemon-reload|daemon-reexec|reset-failed|kill {Hangup}){Rest}"
        + $@"|(service|rc-service|invoke-rc\.d) \S+ {ServiceVerb}{Rest}"
        + $"|supervisorctl{Options} (start|restart|reload|reread|update|signal (SIG)?HUP){Rest}"
        + $"|(sv|monit|pm2|postfix|dovecot|doveadm|caddy|unbound-control|nsd-control|fail2ban-client|ufw){Options} {ServiceVerb}{Rest}"
        + $"|(nginx|openresty){Options} -s (reload|reopen){Options}"
        + $"|(apachectl|apache2ctl|httpd)( -k)? {ServiceVerb}"
        + $"|pg_ctl{Options} {ServiceVerb}{Options}"
        + $@"|pg_ctlcluster{Options}( \S+){{1,2}} {ServiceVerb}{Options}"
        + $"|(mysqladmin|mariadb-admin){Options} (reload|flush-privileges)"
        + $"|rndc{Options} (reload|reconfig){Rest}"
        + $"|(docker|podman)(([ -]compose){Options}| container)? (start|restart|kill {Hangup}){Rest}"
        + $"|(kubectl|oc){Options} rollout restart{Rest}"
        + $"|(kill|pkill|killall) {Hangup}{Rest}"
        + @"|sysctl( -q)? (--system|(-p|--load)( ?[^-\s]\S*)?)"
        + @"|curl( -[fsS]+)* (-X ?|--request )POST( -[fsS]+)* \S+/-/reload"
        + "|squid -k reconfigure|firewall-cmd --reload|udevadm control --reload(-rules)?|exportfs -[av]*r[av]*|newaliases|chronyc reload sources"
        + @")\z",
        RegexOptions.ExplicitCapture | RegexOptions.NonBacktracking)]
    private static partial Regex CallRegex();

    [GeneratedRegex(
        @"\A(select (\* from )?(pg_catalog \. )?pg_reload_conf \( \)( as \w+)?|reload|flush privileges)\z",
        RegexOptions.ExplicitCapture | RegexOptions.NonBacktracking)]
    private static partial Regex StatementRegex();
}
