using System.Data.Common;
using Cavra.Actors.Cli.Processes;
using Cavra.Actors.Installation.Processes;

namespace Cavra.Actors.Cli.Backups;

/// <summary>Runs PostgreSQL's client programs against one database. The password is passed in the environment, never as an argument.</summary>
/// <param name="SystemUser">The operating system user that runs the programs, or null for the current one.</param>
internal sealed record DatabaseClient(ProgramRunner Runner, ImmutableDictionary<string, string> Variables, string? SystemUser = null)
{
    private const string MajorVersionSql = "SELECT current_setting('server_version_num')::int / 10000";

    private static readonly (string Variable, string[] Keywords)[] Keywords =
    [
        ("PGHOST", ["host", "server"]), ("PGPORT", ["port"]), ("PGDATABASE", ["database", "db"]),
        ("PGUSER", ["username", "userid", "user", "uid"]), ("PGPASSWORD", ["password", "pwd", "psw"]), ("PGPASSFILE", ["passfile"]),
        ("PGSSLMODE", ["sslmode"]), ("PGSSLROOTCERT", ["rootcertificate"]), ("PGSSLCERT", ["sslcertificate"]), ("PGSSLKEY", ["sslkey"]),
    ];

    internal string Name => Variables.GetValueOrDefault("PGDATABASE", User);

    internal string User => Variables.GetValueOrDefault("PGUSER", Environment.UserName);

    internal bool IsLocal => Variables.GetValueOrDefault("PGHOST") is "localhost" or "127.0.0.1" or "::1" or "/run/postgresql" or "/var/run/postgresql";

    /// <summary>Translates an Npgsql connection string to libpq's environment variables.</summary>
    internal static DatabaseClient FromConnectionString(ProgramRunner runner, string connectionString)
    {
        var parsed = new DbConnectionStringBuilder();
        try
        {
            parsed.ConnectionString = connectionString;
        }
        catch (ArgumentException)
        {
            throw CliFailureException.WithCode("settings_invalid",
                "the Database setting is not a connection string such as Host=localhost;Database=cavra;Username=cavra_owner");
        }

        var variables = new Dictionary<string, string>(StringComparer.Ordinal) { ["PGCONNECT_TIMEOUT"] = "15", ["PGPORT"] = "5432" };
        foreach (string key in parsed.Keys)
        {
            var keyword = key.Replace(" ", "", StringComparison.Ordinal).ToLowerInvariant();
            if (Array.Find(Keywords, entry => entry.Keywords.Contains(keyword)).Variable is { } variable) variables[variable] = (string)parsed[key];
        }

        if (variables.TryGetValue("PGSSLMODE", out var mode))
            variables["PGSSLMODE"] = mode.ToLowerInvariant() switch { "verifyca" => "verify-ca", "verifyfull" => "verify-full", var other => other };
        var hosts = variables.GetValueOrDefault("PGHOST", "localhost").Split(',', StringSplitOptions.TrimEntries)
            .Select(host => SplitPort(host, variables["PGPORT"])).ToList();
        variables["PGHOST"] = string.Join(',', hosts.Select(host => host.Name));
        variables["PGPORT"] = string.Join(',', hosts.Select(host => host.Port));
        if (hosts.Count > 1) variables["PGTARGETSESSIONATTRS"] = "primary";
        return new(runner, variables.ToImmutableDictionary(StringComparer.Ordinal));
    }

    internal static string QuoteName(string name) => $"\"{name.Replace("\"", "\"\"", StringComparison.Ordinal)}\"";

    internal static string QuoteText(string text) =>
        $"E'{text.Replace("\\", "\\\\", StringComparison.Ordinal).Replace("'", "''", StringComparison.Ordinal)}'";

    internal DatabaseClient WithDatabase(string name) => this with { Variables = Variables.SetItem("PGDATABASE", name) };

    internal Task<string> QueryAsync(string sql) => Runner.RunOrFailAsync(
        PostgresProgramLocator.AsUser(SystemUser, PostgresProgramLocator.Find("psql"), "-XqAtw", "-v", "ON_ERROR_STOP=1", "-v", "VERBOSITY=terse"),
        sql, Variables!);

    /// <summary>Returns why the login fails, or null if it works.</summary>
    internal async Task<string?> FindConnectionProblemAsync()
    {
        var result = await Runner.RunAsync(PostgresProgramLocator.AsUser(SystemUser, PostgresProgramLocator.Find("psql"), "-Xqw"), "", Variables!);
        return result.IsSuccess ? null : result.Error.Split('\n')[0];
    }

    /// <summary>Fails with a code and advice if the login does not work.</summary>
    internal async Task EnsureReachableAsync()
    {
        if (await FindConnectionProblemAsync() is { } problem && problem.StartsWith("psql: error: ", StringComparison.Ordinal))
            throw CliFailureException.WithCode("database_unreachable",
                $"{problem["psql: error: ".Length..].TrimEnd('.')}. Start PostgreSQL, or correct Database in the server's settings.json.");
    }

    internal async Task EnsureUnusedAsync()
    {
        if (await QueryAsync("SELECT count(*) FROM pg_stat_activity WHERE datname = current_database() AND application_name LIKE 'cavra/%'") != "0")
            throw CliFailureException.WithCode("instance_running", $"a server is using the database {Name}. Stop all servers first.");
    }

    /// <summary>Dumps one snapshot of the database, and returns the roles that its row security policies refer to.</summary>
    internal async Task<string[]> DumpAsync(string file)
    {
        var roles = await QueryAsync("""
            SELECT DISTINCT rolname FROM pg_policy p JOIN pg_class c ON c.oid = p.polrelid JOIN pg_roles r ON r.oid = ANY (p.polroles)
            WHERE c.relname = 'execution_events'
            """);
        if (roles.Length == 0)
            throw CliFailureException.WithCode("installation_not_found", $"the database {Name} has no Cavra tables. Check the Database setting.");
        // Only a superuser could restore other extensions or publications, and a restored server must not contact the original's silos.
        var dump = PostgresProgramLocator.AsUser(SystemUser, await FindProgramAsync("pg_dump"), "--no-password", "--format=custom", "--extension=plpgsql",
            "--exclude-table-data=orleans.orleansmembershiptable", "--exclude-table-data=*.copy_chunks");
        // The shell opens the file, to which the system user may have no access.
        await Runner.RunOrFailAsync(["sh", "-c", "exec \"$@\" >\"$0\"", file, .. dump], "", Variables!);
        return roles.Split('\n');
    }

    /// <summary>Loads a dump in one transaction. The login becomes the owner of every object.</summary>
    internal async Task LoadAsync(string file) => await Runner.RunOrFailAsync(
        [await FindProgramAsync("pg_restore"), "--no-password", "--single-transaction", "--no-owner", "--dbname=", file], "", Variables!);

    /// <summary>Returns the major version of the server if this machine has no <c>pg_dump</c> that can read it.</summary>
    internal async Task<string?> FindMissingDumpVersionAsync()
    {
        var server = await QueryAsync(MajorVersionSql);
        var words = (await Runner.RunAsync([PostgresProgramLocator.Find("pg_dump", server), "--version"])).Output.Split(' ', '.');
        var isNewEnough = int.TryParse(words.ElementAtOrDefault(2), CultureInfo.InvariantCulture, out var installed)
            && installed >= int.Parse(server, CultureInfo.InvariantCulture);
        return isNewEnough ? null : server;
    }

    // The programs of a newer version write settings that an older server rejects.
    private async Task<string> FindProgramAsync(string name) =>
        PostgresProgramLocator.Find(name, await QueryAsync(MajorVersionSql));

    private static (string Name, string Port) SplitPort(string host, string defaultPort)
    {
        var colon = host.LastIndexOf(':');
        var hasPort = colon > 0 && (host[colon - 1] == ']' || host.IndexOf(':', StringComparison.Ordinal) == colon);
        return hasPort ? (host[..colon].Trim('[', ']'), host[(colon + 1)..]) : (host.Trim('[', ']'), defaultPort);
    }
}
