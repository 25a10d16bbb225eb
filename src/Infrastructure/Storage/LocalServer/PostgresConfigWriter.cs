using Cavra.Actors.Storage.LocalServer.Triage;

namespace Cavra.Actors.Storage.LocalServer;

/// <summary>Writes the configuration files of the private PostgreSQL cluster. They are regenerated at every startup.</summary>
internal static class PostgresConfigWriter
{
    /// <summary>The bootstrap superuser of the private cluster, which owns the schema.</summary>
    internal const string OwnerRole = "cavra_owner";

    internal static void WriteConfigFiles(PostgresFileLayout layout, PrivatePostgresOptions options, PostgresOsUser identity)
    {
        WriteConfigFile(layout, "cavra.conf", BuildServerSettings(layout, options));
        WriteConfigFile(layout, "pg_hba.conf", BuildHbaConfig());
        WriteConfigFile(layout, "pg_ident.conf", BuildIdentConfig(identity));
        var mainConfigPath = Path.Combine(layout.DataDirectory, "postgresql.conf");
        const string include = "include 'cavra.conf'";
        if (!File.ReadLines(mainConfigPath).Contains(include)) File.AppendAllText(mainConfigPath, "\n" + include + "\n");
    }

    internal static string BuildServerSettings(PostgresFileLayout layout, PrivatePostgresOptions options)
    {
        var memoryMiB = GC.GetGCMemoryInfo().TotalAvailableMemoryBytes >> 20;
        var text = new StringBuilder("# Written by Cavra Actors at every start; changes are lost.\n");
        void AppendSetting(string name, object value) => text.Append(name).Append(" = '").Append(value).Append("'\n");

        AppendSetting("listen_addresses", "");
        AppendSetting("unix_socket_directories", layout.SocketDirectory);
        AppendSetting("unix_socket_permissions", "0700");
        AppendSetting("port", PostgresFileLayout.Port);
        AppendSetting("max_connections", Math.Clamp(options.MaxConnections, 20, 1000));
        AppendSetting("shared_buffers", memoryMiB >= 4096 ? "256MB" : "64MB");
        AppendSetting("huge_pages", "off");
        AppendSetting("work_mem", "8MB");
        AppendSetting("jit", "off");
        AppendSetting("timezone", "UTC");
        AppendSetting("log_timezone", "UTC");

        // An acknowledged append must be on disk. Cavra batches commits itself, so PostgreSQL needs no commit delay.
        AppendSetting("fsync", options.IsDurable ? "on" : "off");
        AppendSetting("full_page_writes", options.IsDurable ? "on" : "off");
        AppendSetting("synchronous_commit", "on");
        AppendSetting("commit_delay", 0);
        AppendSetting("wal_compression", "off");
        AppendSetting("wal_buffers", "16MB");
        AppendSetting("max_wal_size", "2GB");
        AppendSetting("min_wal_size", options.IsDurable ? "256MB" : "64MB");
        AppendSetting("checkpoint_timeout", "15min");
        AppendSetting("checkpoint_completion_target", 0.9);
        AppendSetting("max_wal_senders", 2);

        // Session and step rows are updated constantly, and events never are, so run autovacuum often and keep each pass short.
        AppendSetting("autovacuum_max_workers", 2);
        AppendSetting("autovacuum_naptime", "30s");
        AppendSetting("autovacuum_vacuum_scale_factor", 0.05);
        AppendSetting("autovacuum_vacuum_insert_scale_factor", 0.2);

        AppendSetting("logging_collector", "off");
        AppendSetting("log_destination", "stderr");
        AppendSetting("log_line_prefix", "%m [%p] %q%u@%d ");
        AppendSetting("log_checkpoints", "off");
        AppendSetting("log_min_messages", "warning");
        // Never log statement parameters, because they may contain step output.
        AppendSetting("log_parameter_max_length", 0);
        AppendSetting("log_parameter_max_length_on_error", 0);
        return text.ToString();
    }

    // The socket directory is already private. Peer authentication also checks the OS user, and needs no password on disk.
    private static string BuildHbaConfig() => $"""
        # Written by Cavra Actors at every start; changes are lost.
        local all {OwnerRole},cavra_app,cavra_writer peer map=cavra
        local {PostgresTriageProxy.Database} {PostgresTriageProxy.Role} peer map=cavra
        local all all scram-sha-256

        """;

    private static string BuildIdentConfig(PostgresOsUser identity)
    {
        var text = new StringBuilder("# Written by Cavra Actors at every start; changes are lost.\n");
        foreach (var user in new[] { Environment.UserName, identity.UserName }.Distinct())
        {
            foreach (var role in new[] { OwnerRole, "cavra_app", "cavra_writer", PostgresTriageProxy.Role })
                text.Append("cavra \"").Append(user).Append("\" ").Append(role).Append('\n');
        }
        return text.ToString();
    }

    // Files created by initdb keep their owner, but a new file must be readable by the PostgreSQL user. World-readable is safe because the
    // directory is private.
    private static void WriteConfigFile(PostgresFileLayout layout, string name, string content)
    {
        var path = Path.Combine(layout.DataDirectory, name);
        File.WriteAllText(path, content);
        File.SetUnixFileMode(path, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupRead | UnixFileMode.OtherRead);
    }
}
