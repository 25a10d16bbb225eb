using System.Diagnostics;
using System.Net.Sockets;
using Cavra.Actors.Storage.LocalServer;
using Cavra.Actors.Testing.Facts;
using Npgsql;

namespace Cavra.Actors.Testing.Postgres;

/// <summary>A real PgBouncer in front of the test PostgreSQL server, listening on its own Unix socket.</summary>
public sealed class PgBouncerProcess : IDisposable
{
    private static readonly TimeSpan StartTimeout = TimeSpan.FromSeconds(20);
    private readonly string _folder;
    private readonly Process _process;

    private PgBouncerProcess(string folder, Process process) => (_folder, _process) = (folder, process);

    public string SocketPath => Path.Combine(_folder, ".s.PGSQL.6432");

    /// <summary>Starts PgBouncer and waits until it accepts connections.</summary>
    /// <param name="connectionString">The connection string of the upstream database.</param>
    /// <param name="poolMode">The pool mode: <c>session</c>, <c>transaction</c> or <c>statement</c>.</param>
    public static async Task<PgBouncerProcess> StartAsync(string connectionString, string poolMode)
    {
        var target = new NpgsqlConnectionStringBuilder(connectionString);
        var folder = Directory.CreateTempSubdirectory("cavra-bouncer-").FullName;
        File.SetUnixFileMode(folder, (UnixFileMode)0b111_111_111);
        await File.WriteAllTextAsync(Path.Combine(folder, "users"), $"\"{target.Username}\" \"\"\n");
        var settingsFile = Path.Combine(folder, "settings");
        await File.WriteAllTextAsync(settingsFile, $"""
            [databases]
            * = host={target.Host} port={target.Port}
            [pgbouncer]
            listen_port = 6432
            unix_socket_dir = {folder}
            auth_type = trust
            auth_file = {folder}/users
            pool_mode = {poolMode}
            default_pool_size = 40
            """);
        // Like PostgreSQL, PgBouncer refuses to run as root.
        var argv = PostgresOsUser.ResolveUser().BuildCommandLine(TestPrograms.Require("pgbouncer"), "-q", settingsFile);
        var startInfo = new ProcessStartInfo(argv[0], argv.Skip(1))
        {
            UseShellExecute = false,
            RedirectStandardError = true,
            RedirectStandardOutput = true,
        };
        var bouncer = new PgBouncerProcess(folder, Process.Start(startInfo)!);
        var poller = new Poller(StartTimeout, TimeSpan.FromMilliseconds(20));
        await poller.UntilAsync(token => IsListeningAsync(Path.Combine(folder, ".s.PGSQL.6432"), token), "PgBouncer to listen");
        return bouncer;
    }

    // Try to connect, because the socket file exists shortly before PgBouncer listens on it.
    private static async Task<bool> IsListeningAsync(string path, CancellationToken cancellationToken)
    {
        using var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            await socket.ConnectAsync(new UnixDomainSocketEndPoint(path), cancellationToken);
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }

    /// <summary>Rewrites a connection string to connect through this pooler.</summary>
    public string ToPooledConnectionString(string connectionString) =>
        new NpgsqlConnectionStringBuilder(connectionString) { Host = _folder, Port = 6432 }.ConnectionString;

    public void Dispose()
    {
        _process.Kill();
        _process.WaitForExit();
        _process.Dispose();
        Directory.Delete(_folder, recursive: true);
    }
}
