using System.Text.RegularExpressions;
using Cavra.Actors.Hosts.Operations;
using Cavra.Actors.Hosts.Paths;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Hosts.Programs;

/// <summary>
/// Reads the calls that test a server's configuration, or make the server read it again. Running such a reload after a restore undoes it, which
/// is not so for a start, a firewall or <c>sysctl -p</c>. <c>reloads.sh</c> runs the text of its operation.
/// </summary>
internal static partial class ReloadCall
{
    /// <summary>Stands for process IDs that the host looks up each time. A typed ID may belong to another process later.</summary>
    private const string LookedUpIds = "<ids>";

    private const string Value = @"[\w/.:@=+,][-\w/.:@=+,]*";
    private const string Names = $"( {Value})*";
    private const string Hangup = "(-|-s |--signal[ =])(1|HUP|SIGHUP)";
    private const string User2 = "(-|-s |--signal[ =])(USR2|SIGUSR2)";
    private const string Nginx = $"( -q| -[cpe] {Value})*";
    private const string Postgres = $"( -[sw]| -D ?{Value}| --pgdata[ =]{Value})*";
    private const string Caddy = $"( --force| -f| (-c|--config|-a|--adapter|--address)[ =]{Value})*";
    private const string Config = $"( -c {Value})?";
    private const string InContainer = $"((docker|podman)(([ -]compose)( -[fp] {Value})*)? exec( -[iTt]+)* {Value} )?";

    /// <summary>Returns whether the call only checks a configuration.</summary>
    public static bool IsConfigTest(ProgramCall call) => FormatWords(call) is { } words && TestRegex().IsMatch(words);

    /// <summary>Returns the operation that repeats the call, or null if it is no reload.</summary>
    /// <param name="directory">The working directory, or null if that is the one in which commands start.</param>
    /// <param name="isDirectoryKnown">False after a change to a directory that is not known.</param>
    public static HostOperation? Read(ProgramCall call, string? account, string? directory, bool isDirectoryKnown)
    {
        if (FormatWords(call) is not { } words || !ReloadRegex().IsMatch(words))
            return null;
        var command = string.Join(' ', call.Arguments.Prepend(call.Name).Select(FormatCode));
        // A hangup can end SSH sessions.
        if (IsSignal(call) && (command.Contains("ssh", StringComparison.Ordinal) || !HasReloadSignal(command)))
            return null;
        if (DirectoryUseRegex().IsMatch(command) && (!isDirectoryKnown || directory is not (null or PathPatternReader.StartDirectory)))
        {
            if (directory is not ['/', ..])
                return null;
            command = $"cd {ShellQuoting.Quote(directory)} && {command}";
        }

        return command.Any(char.IsControl) || command.Contains(" (as ", StringComparison.Ordinal)
            ? null
            : new(HostOperationKind.Service, account is null ? command : $"{command} (as {account})") { Name = HostChangeItem.Run };
    }

    public static bool IsSignal(ProgramCall call) =>
        call.Arguments.Prepend(call.Name).Take(2).Any(word => GetName(word) is "kill" or "pkill" or "killall");

    /// <summary>Most programs end at <c>USR2</c>.</summary>
    private static bool HasReloadSignal(string command) => !command.Contains("USR2", StringComparison.Ordinal)
        || command.Contains("fpm", StringComparison.Ordinal) || command.Contains("haproxy", StringComparison.Ordinal);

    private static string GetName(HostWord word) => Path.GetFileName(word.Literal ?? "");

    private static string FormatCode(HostWord word) => word switch
    {
        { Literal: { } text } => ShellQuoting.Quote(text),
        { SourceFile: ['/', ..] file } => $"$(cat {ShellQuoting.Quote(file)})",
        _ => word.Code,
    };

    /// <summary>Returns null unless the program is an installed one, and every argument is known.</summary>
    private static string? FormatWords(ProgramCall call)
    {
        var name = call.Program;
        if (name.Length == 0 && call.Name.Literal is ['/', ..] path && HostPaths.Normalize(path) == path)
        {
            if (HostPaths.GetParent(path) == "/etc/init.d")
                name = $"init.d {GetName(call.Name)}";
            else if (HostPaths.IsBelow(path, "/usr"))
                name = GetName(call.Name);
        }

        var words = call.Arguments.Select(word => word is { IsComputed: true, Start: "" } ? LookedUpIds : word.Literal?.Replace(' ', '~')).ToList();
        return name.Length == 0 || words.Contains(null) ? null : string.Join(' ', words.Prepend(name));
    }

    [GeneratedRegex(
        $@"\A({InContainer}("
        + $"(nginx|openresty){Nginx} -s reload{Nginx}"
        + "|(apachectl|apache2ctl|httpd)( -k)? graceful"
        + $"|(postfix|dovecot|doveadm|unbound-control|nsd-control|monit){Config} reload|newaliases"
        + $"|(rndc{Config} (reload|reconfig)|fail2ban-client reload|pm2 (reload|restart) {Value}){Names}"
        + $"|caddy reload{Caddy}"
        + $"|pg_ctl{Postgres} reload{Postgres}|pg_ctlcluster( {Value}){{1,2}} reload"
        + $@"|psql( -[XAqt]+| -[dUp] {Value})* -[XAqt]*c (?i:select~pg_reload_conf\(\);?)"
        + $"|supervisorctl{Config} (reread|reload|(update|restart|signal (SIG)?HUP){Names})"
        + "|squid -k reconfigure|chronyc reload sources|udevadm control --reload(-rules)?|exportfs -[av]*r[av]*"
        + ")"
        + @"|init\.d (nginx|apache2|httpd|haproxy|postfix|dovecot|named|bind9|unbound|postgresql|squid|exim4|php[-.0-9]*fpm) reload"
        + $"|kill ({Hangup}|{User2}) {LookedUpIds}"
        + $"|(pkill|killall) ({Hangup}|{User2})( -[xo]+| -F| --pidfile)* {Value}"
        + $"|(docker|podman|systemctl) kill {Hangup} {Value}"
        + @")\z",
        RegexOptions.ExplicitCapture | RegexOptions.NonBacktracking)]
    private static partial Regex ReloadRegex();

    [GeneratedRegex(
        $@"\A{InContainer}("
        + $"(nginx|openresty){Nginx} -q?[tT]q?{Nginx}"
        + "|(apachectl|apache2ctl|httpd) (configtest|-t)"
        + $"|postfix{Config} check|doveconf( -n)?|dovecot -n"
        + $"|(named-checkconf( -z)?|named-checkzone( -q)?|unbound-checkconf|nsd-checkconf|promtool check (config|rules)|amtool check-config){Names}"
        + $"|caddy validate{Caddy}"
        + $"|haproxy( -[qV]| -f {Value})* -c( -[qV]| -f {Value})*"
        + $"|sshd -t( -f {Value})?|visudo -c[qs]*(f {Value}| -f {Value})?"
        + $"|(php-fpm[.0-9]*|fail2ban-client|monit) (-t|--test)|squid -k parse|dnsmasq --test|rsyslogd -N ?1|testparm -s{Names}"
        + @")\z",
        RegexOptions.ExplicitCapture | RegexOptions.NonBacktracking)]
    private static partial Regex TestRegex();

    /// <summary>Matches a program that looks for its files in the working directory, or a relative path.</summary>
    [GeneratedRegex(
        @"\A(\S*/)?(caddy|supervisorctl|pm2|docker[ -]compose|podman[ -]compose) | (-[cpeDF]|--pgdata|--pidfile)[ =][^/']| -D[^ /]|\$\('cat' ",
        RegexOptions.ExplicitCapture | RegexOptions.NonBacktracking)]
    private static partial Regex DirectoryUseRegex();
}
