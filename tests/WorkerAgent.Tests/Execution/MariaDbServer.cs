using System.Diagnostics;
using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Cavra.Actors.Testing.Facts;
using MySqlConnector;

namespace Cavra.Actors.WorkerAgent.Tests.Execution;

/// <summary>
/// Runs a real MariaDB, or Oracle's MySQL, in a temporary folder until disposed. The server listens only on a Unix socket and has a TLS
/// certificate for 127.0.0.1.
/// </summary>
public sealed class MariaDbServer : IAsyncLifetime
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(90);
    private readonly string _folder = Directory.CreateTempSubdirectory("cavra-mariadb-").FullName;
    private Process? _process;

    /// <summary>Why MariaDB tests cannot run on this machine, or null if they can.</summary>
    internal static string? SkipReason { get; } =
        TestPrograms.Find("mariadbd") is null ? "MariaDB is not installed: apt-get install mariadb-server" : null;

    /// <summary>The server program of MySQL 9 or later, or null if it is not installed.</summary>
    internal static string? MySqlProgram { get; } = Environment.GetEnvironmentVariable("CAVRA_TEST_MYSQLD") ?? FindInstalled("mysql");

    internal static string? MySqlSkipReason => MySqlProgram is null ? "MySQL is not installed: ./cavra test --slow installs it with micromamba" : null;

    internal bool IsMySql { get; init; }

    /// <summary>The server program to run, if it is MySQL.</summary>
    internal string? Program { get; init; } = MySqlProgram;

    /// <summary>Whether it keeps the server's own cache size and durability, as a benchmark needs.</summary>
    internal bool HasDefaultSettings { get; init; }

    internal string SocketPath => Path.Combine(_folder, "socket");

    /// <summary>The PEM certificate of the CA that signed the server certificate. Null if the server was not started.</summary>
    internal byte[]? CaCertificatePem { get; private set; }

    /// <summary>A user with all privileges and no password.</summary>
    internal string User => "app";

    public async ValueTask InitializeAsync()
    {
        if (SkipReason is not null || (IsMySql && Program is null))
            return;
        var initFile = Path.Combine(_folder, "start.sql");
        await File.WriteAllTextAsync(initFile, "CREATE USER app@localhost;\nGRANT ALL ON *.* TO app@localhost WITH GRANT OPTION;\nCREATE DATABASE shop;\n");
        string[] options = ["--no-defaults", $"--datadir={_folder}/data", $"--user={Environment.UserName}"];
        using var install = IsMySql
            ? StartProcess(Program!, [.. options, "--initialize-insecure"])
            : StartProcess("mariadb-install-db", [.. options, "--skip-test-db", "--auth-root-authentication-method=normal"]);
        await install.WaitForExitAsync().WaitAsync(WaitTimeout);
        CreateCertificates();
        string[] serverOptions =
        [
            $"--ssl-cert={_folder}/cert.pem",
            $"--ssl-key={_folder}/key.pem",
            $"--socket={SocketPath}",
            "--skip-networking",
            .. HasDefaultSettings ? [] : new[] { "--innodb-buffer-pool-size=16M", "--innodb-flush-log-at-trx-commit=0", "--sync-binlog=0" },
            "--loose-mysqlx=OFF",
            $"--init-file={initFile}",
        ];
        _process = StartProcess(IsMySql ? Program! : TestPrograms.Require("mariadbd"), [.. options, .. serverOptions]);
        using var ping = StartProcess("mariadb-admin", ["--no-defaults", $"--socket={SocketPath}", $"--user={User}", "--wait=60", "ping"]);
        await ping.WaitForExitAsync().WaitAsync(WaitTimeout);
        if (ping.ExitCode != 0)
            throw new InvalidOperationException($"mariadbd does not answer: {await File.ReadAllTextAsync(Path.Combine(_folder, "log"))}");
    }

    /// <summary>Executes a statement and returns the first column of the first row.</summary>
    internal async Task<string?> ExecuteScalarAsync(string statement)
    {
        await using var connection = new MySqlConnection(ConnectionString);
        await connection.OpenAsync();
#pragma warning disable CA2100 // Texts of the tests.
        await using var command = new MySqlCommand(statement, connection) { CommandTimeout = 300 };
#pragma warning restore CA2100
        return (await command.ExecuteScalarAsync())?.ToString();
    }

    public async ValueTask DisposeAsync()
    {
        // After a crash, the tests report only that they cannot connect.
        var crash = _process is { HasExited: true }
            ? $"The database server exited with {_process.ExitCode}: {await File.ReadAllTextAsync(Path.Combine(_folder, "log"))}"
            : null;
        if (_process is not null)
        {
            _process.Kill();
            await _process.WaitForExitAsync().WaitAsync(WaitTimeout);
            _process.Dispose();
        }

        Directory.Delete(_folder, recursive: true);
        if (crash is not null)
            await Console.Error.WriteLineAsync(crash);
    }

    /// <summary>Returns the server program in a folder of the test cache, or null.</summary>
    internal static string? FindInstalled(string name)
    {
        var cache = Environment.GetEnvironmentVariable("XDG_CACHE_HOME") ?? Path.Combine(Environment.GetEnvironmentVariable("HOME") ?? "", ".cache");
        return File.Exists($"{cache}/cavra/{name}/installed") ? $"{cache}/cavra/{name}/bin/mysqld" : null;
    }

    private void CreateCertificates()
    {
        var (notBefore, notAfter) = (DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
        using var authorityKey = RSA.Create(2048);
        var caRequest = new CertificateRequest("CN=test authority", authorityKey, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1);
        caRequest.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, false, 0, true));
        using var caCertificate = caRequest.CreateSelfSigned(notBefore, notAfter);
        using var key = RSA.Create(2048);
        var serverRequest = new CertificateRequest("CN=test server", key, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1);
        var names = new SubjectAlternativeNameBuilder();
        names.AddIpAddress(IPAddress.Loopback);
        serverRequest.CertificateExtensions.Add(names.Build());
        using var certificate = serverRequest.Create(caCertificate, notBefore, notAfter, [1]);
        File.WriteAllText(Path.Combine(_folder, "cert.pem"), certificate.ExportCertificatePem());
        File.WriteAllText(Path.Combine(_folder, "key.pem"), key.ExportPkcs8PrivateKeyPem());
        CaCertificatePem = Encoding.ASCII.GetBytes(caCertificate.ExportCertificatePem());
    }

    internal string ConnectionString => new MySqlConnectionStringBuilder
    {
        Server = SocketPath,
        ConnectionProtocol = MySqlConnectionProtocol.UnixSocket,
        UserID = User,
        Database = "shop",
        Pooling = false,
        SslMode = MySqlSslMode.Disabled,
    }.ConnectionString;

    private Process StartProcess(string program, string[] arguments)
    {
        var startInfo = new ProcessStartInfo("/bin/sh", ["-c", $"exec \"$0\" \"$@\" >>{_folder}/log 2>&1", program, .. arguments]);
        return Process.Start(startInfo) ?? throw new InvalidOperationException($"{program} did not start");
    }
}
