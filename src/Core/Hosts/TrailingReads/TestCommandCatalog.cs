using System.Collections.Frozen;
using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.CommandAnalysis.Spelling;
using Cavra.Actors.Hosts.Operations;

namespace Cavra.Actors.Hosts.TrailingReads;

/// <summary>Recognizes the reads whose failure means that something is broken: configuration tests, health requests and logins.</summary>
internal static class TestCommandCatalog
{
    // With `false` and `exit`, the author declares the failure.
    private static readonly FrozenSet<string> Tests = WordSet.FromText("""
        false exit curl wget nc ncat netcat ping ping6 fping pg_isready ssh-keyscan
        visudo haproxy named-checkconf named-checkzone promtool systemd-analyze
        """);

    private static readonly FrozenSet<string> ServicePrograms = WordSet.FromText("""
        systemctl service nginx sshd apachectl apache2ctl httpd haproxy visudo named-checkconf named-checkzone promtool systemd-analyze
        """);

    // These fail if they cannot load a configuration or reach their server. Behind a pipe, the filter's exit code counts instead.
    private static readonly FrozenSet<string> Clients = WordSet.FromText("""
        nginx sshd apachectl apache2ctl httpd logrotate postconf exim exim4 fail2ban-client nft xmllint amtool docker-compose
        psql mysql mariadb mysqladmin mariadb-admin redis-cli valkey-cli rabbitmqctl rabbitmq-diagnostics etcdctl rndc unbound-control varnishadm
        dig drill
        """);

    private static readonly FrozenSet<string> Requests = WordSet.FromText("""
        curl wget nc ncat netcat pg_isready dig drill
        psql mysql mariadb mysqladmin mariadb-admin redis-cli valkey-cli rabbitmqctl rabbitmq-diagnostics etcdctl rndc unbound-control varnishadm
        """);

    /// <summary>Returns whether a test needs the answer of a running service.</summary>
    public static bool IsRequest(AnalyzedCommand test) =>
        Requests.Contains(test.Program) || test is { Program: "openssl", Arguments: [{ Text: "s_client" }, ..] };

    /// <summary>Returns whether the command tests a service's configuration, or the state of one that must be running.</summary>
    public static bool IsServiceTest(AnalyzedCommand command, IReadOnlySet<string> startedServices) =>
        ServicePrograms.Contains(command.Program) && IsTest(command, isFiltered: false, startedServices);

    /// <param name="isFiltered">Whether its output goes to another command.</param>
    /// <param name="startedServices">The services that must be running.</param>
    public static bool IsTest(AnalyzedCommand command, bool isFiltered, IReadOnlySet<string> startedServices)
    {
        var words = command.Arguments.Select(word => word.Text).ToList();
        var operands = words.FindAll(word => !word.StartsWith('-'));
        return command.Program switch
        {
            "systemctl" => !isFiltered && operands is ["status" or "is-active", var unit] && IsStarted(unit),
            "service" => !isFiltered && operands is [var name, "status"] && IsStarted(name),
            "sh" or "bash" or "dash" => words is ["-n", ..],
            "jq" or "yq" => !isFiltered && !words.Contains("-e") && !words.Contains("--exit-status"),
            "docker" or "podman" => !isFiltered && operands is ["compose", ..] && operands.Contains("config"),
            "openssl" => operands is ["s_client" or "verify", ..],
            "findmnt" => words.Contains("--verify") || words.Contains("-x"),
            "nginx" or "sshd" or "apachectl" or "apache2ctl" or "httpd" when words.Contains("-t") || words.Contains("configtest") => true,
            var program when Clients.Contains(program) => !isFiltered || operands.Contains("ping", StringComparer.OrdinalIgnoreCase),
            var program => Tests.Contains(program),
        };

        bool IsStarted(string service) => startedServices.Contains(ServiceIntent.RemoveSuffix(service));
    }
}
