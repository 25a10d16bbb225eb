using System.Data.Common;
using System.Net;
using Cavra.Actors.Cli.Backups;
using Cavra.Actors.Cli.Processes;
using Cavra.Actors.Installation.Network;
using Cavra.Actors.Installation.Processes;

namespace Cavra.Actors.Cli.Setup.Joining;

/// <summary>Lets one other server reach the PostgreSQL on this machine, with TLS and only as Cavra's user.</summary>
internal sealed class LocalDatabaseSharer(CliContext context, DatabaseClient database)
{
    private const string RuleComment = "# Added by `cavra setup --add-server`.";

    private ProgramRunner Runner => context.CreateRunner();

    private string[] Psql => [.. SetupDatabase.LocalPsql, "-p", database.Variables["PGPORT"]];

    /// <summary>Returns whether <see cref="ShareAsync"/> has made the connection string.</summary>
    internal static bool IsShared(string connectionString) =>
        new DbConnectionStringBuilder { ConnectionString = connectionString } is { Count: 7 } parts
        && parts.ContainsKey("Channel Binding") && parts.TryGetValue("Host", out var host) && IPAddress.TryParse($"{host}", out _);

    /// <summary>Returns false if the other server had no access.</summary>
    internal async Task<bool> TryRevokeAsync(IPAddress peer)
    {
        var rules = await QueryAsync("SHOW hba_file");
        var text = await File.ReadAllTextAsync(rules, context.CancellationToken);
        var edited = text.Replace($"\n{RuleComment}\n{FormatRule(peer)}\n", "", StringComparison.Ordinal);
        if (edited == text) return false;
        await File.WriteAllTextAsync(rules, edited, CancellationToken.None);
        await QueryAsync("SELECT pg_reload_conf()");
        return true;
    }

    internal async Task CheckAsync()
    {
        if (!database.Variables.ContainsKey("PGPASSWORD") || await Runner.RunAsync(Psql, "SHOW ssl") is not (0, "on", _))
            throw CliFailureException.WithCode(
                "database_unreachable",
                "another server cannot reach this machine's database. Turn on `ssl` in PostgreSQL and give Cavra's user a password, or run "
                + "`sudo cavra setup --force --database-file FILE` with an address that both servers can reach.",
                ExitCodes.Usage);
    }

    /// <summary>Returns the connection string for the other server.</summary>
    internal async Task<string> ShareAsync(IPAddress own, IPAddress peer)
    {
        context.Report($"Letting {peer} connect to PostgreSQL");
        var rules = await QueryAsync("SHOW hba_file");
        var rule = FormatRule(peer);
        if (!(await File.ReadAllLinesAsync(rules, context.CancellationToken)).Contains(rule, StringComparer.Ordinal))
            await File.AppendAllTextAsync(rules, $"\n{RuleComment}\n{rule}\n", context.CancellationToken);
        await QueryAsync("SELECT pg_reload_conf()");

        var port = database.Variables["PGPORT"];
        if (!await ServerJoinProtocol.CanConnectAsync(own.ToString(), int.Parse(port, CultureInfo.InvariantCulture), context.CancellationToken))
            await ListenAsync(own);
        // Channel binding proves that the certificate's holder knows the password's verifier, so the certificate needs no CA.
        return new DbConnectionStringBuilder
        {
            ["Host"] = own.ToString(),
            ["Port"] = port,
            ["Database"] = database.Name,
            ["Username"] = database.User,
            ["Password"] = database.Variables["PGPASSWORD"],
            ["SSL Mode"] = "Require",
            ["Channel Binding"] = "Require",
        }.ConnectionString;
    }

    private string FormatRule(IPAddress peer) => $"hostssl {DatabaseClient.QuoteName(database.Name)} {DatabaseClient.QuoteName(database.User)} "
        + $"{new IPNetwork(peer, peer.GetAddressBytes().Length * 8)} scram-sha-256";

    private async Task ListenAsync(IPAddress own)
    {
        context.Report($"Restarting PostgreSQL, so that it also listens on {own}");
        var addresses = $"{await QueryAsync("SHOW listen_addresses")},{own}".TrimStart(',');
        var unit = $"postgresql@{(await QueryAsync("SHOW cluster_name")).Replace('/', '-')}.service";
        await QueryAsync($"ALTER SYSTEM SET listen_addresses = {DatabaseClient.QuoteText(addresses)}");
        // PostgreSQL ignores an address that the machine does not have yet when it starts.
        var dropIn = Path.Combine(Directory.CreateDirectory($"/etc/systemd/system/{unit}.d").FullName, "cavra.conf");
        await File.WriteAllTextAsync(dropIn, "[Unit]\nWants=network-online.target\nAfter=network-online.target\n", context.CancellationToken);
        await Runner.RunOrFailAsync(["systemctl", "daemon-reload"]);
        await Runner.RunOrFailAsync(["systemctl", "restart", unit]);
    }

    private Task<string> QueryAsync(string sql) => Runner.RunOrFailAsync(Psql, sql);
}
