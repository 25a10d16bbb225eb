using System.Diagnostics;
using System.Net.Http.Headers;
using Cavra.Actors.Installation.Files;

namespace Cavra.Actors.Testing;

/// <summary>
/// Runs <c>cavra cluster up</c> as a process: two silos, two API servers, two workers and PostgreSQL. A test may kill any of them. The
/// servers use mutual TLS with certificates from <c>deploy/compose/prepare</c>.
/// </summary>
public sealed class RunningCluster : IAsyncDisposable
{
    private static readonly TimeSpan Bound = TimeSpan.FromMinutes(4);
    private readonly string _folder = Directory.CreateTempSubdirectory("cavra-cluster-").FullName;
    private readonly List<string> _lines = [];
    private readonly Process _up;

    private RunningCluster(IReadOnlyDictionary<string, string> environment, string programs, string[] arguments)
    {
        // The PostgreSQL user must be able to traverse this folder.
        File.SetUnixFileMode(_folder, File.GetUnixFileMode(_folder) | UnixFileMode.GroupExecute | UnixFileMode.OtherExecute);
        var cli = Path.Combine(programs, "Cli", Configuration, "Cavra.Actors.Cli.dll");
        var start = new ProcessStartInfo("dotnet", [cli, "cluster", "up", .. arguments])
        {
            WorkingDirectory = _folder,
            UseShellExecute = false,
            RedirectStandardOutput = true,
        };
        start.Environment["CAVRA_API_PORT"] = "0";
        start.Environment["CAVRA_AGENT_PORT"] = "0";
        start.Environment.Remove("CAVRA_DATA");
        MakeCertificates();
        start.Environment["CAVRA_CLUSTER__TLS__CERT"] = Certificate;
        start.Environment["CAVRA_CLUSTER__TLS__KEY"] = Key;
        start.Environment["CAVRA_CLUSTER__TLS__CA"] = Path.Combine(Certificates, "cluster-ca.crt");
        foreach (var (name, value) in environment) start.Environment[name] = value;
        _up = Process.Start(start)!;
        _up.OutputDataReceived += (_, line) =>
        {
            lock (_lines) _lines.Add(line.Data ?? "(end)");
        };
        _up.BeginOutputReadLine();
    }

    /// <summary>The data directory that all processes share. It is deleted on dispose.</summary>
    public DataDirectory Data => DataDirectory.FromConfiguredPath(null, _folder);

    /// <summary>The path of the certificate that the servers use for mutual TLS.</summary>
    public string Certificate => Path.Combine(Certificates, "cluster.crt");

    /// <summary>The path of the private key for <see cref="Certificate"/>.</summary>
    public string Key => Path.Combine(Certificates, "cluster.key");

    private string Certificates => Path.Combine(_folder, "certificates");

    public IReadOnlyList<Uri> Hosts { get; private set; } = [];

    /// <summary>Development tokens by name.</summary>
    public IReadOnlyDictionary<string, string> Tokens { get; private set; } = new Dictionary<string, string>();

    public string Database { get; private set; } = "";

    /// <summary>
    /// Returns the process ID of a cluster member: <c>api</c>, <c>api-2</c>, <c>silo-1</c>, <c>silo-2</c>, <c>database</c>, <c>engine-1</c>
    /// or <c>redis</c>.
    /// </summary>
    public int Pid(string name)
    {
        var pids = PidsFile.Read(Data.PidsFilePath)!;
        if (name == "redis") return pids.Redis;
        // The PID file lists the additional API servers first, then the silos, the database and the engines.
        string[] hosts = Hosts.Count > 1 ? ["api-2", "silo-1", "silo-2", "database", "engine-1"] : ["silo-1", "silo-2", "database", "engine-1"];
        return name == "api" ? pids.Api : pids.Hosts[Array.IndexOf(hosts, name)];
    }

    /// <summary>The output folder of this build, which has one subfolder per project.</summary>
    public static string Programs { get; } = Path.GetFullPath(Path.Combine(AppContext.BaseDirectory, "..", ".."));

    /// <summary>The name of the configuration subfolder in a project's output: <c>debug</c> or <c>release</c>.</summary>
    public static string Configuration { get; } = new DirectoryInfo(AppContext.BaseDirectory).Name;

    /// <summary>Starts the cluster with additional <c>cluster up</c> arguments and waits until it is ready.</summary>
    public static Task<RunningCluster> Start(IReadOnlyDictionary<string, string>? environment = null, params string[] arguments) =>
        Start(Programs, environment, arguments);

    /// <summary>Starts the cluster from the binaries of a specific build and waits until it is ready.</summary>
    public static async Task<RunningCluster> Start(
        string programs,
        IReadOnlyDictionary<string, string>? environment = null,
        params string[] arguments
    )
    {
        var cluster = new RunningCluster(environment ?? new Dictionary<string, string>(), programs, arguments);
        try
        {
            await cluster.Said("Cavra Actors is running.");
            DevFile[] hosts =
            [
                .. new[] { DataDirectory.DefaultServerName, "api-2" }.Select(h => DevFile.Read(cluster.Data.GetDevFilePath(h))).OfType<DevFile>(),
            ];
            (cluster.Hosts, cluster.Tokens, cluster.Database) = ([.. hosts.Select(h => new Uri(h.Api))], hosts[0].Tokens, hosts[0].Database);
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    /// <summary>Creates a client that sends requests to the API servers in round-robin order, like a load balancer without affinity.</summary>
    public HttpClient Client(string token)
    {
        var http = new HttpClient(new NextHost(Hosts)) { BaseAddress = Hosts[0] };
        http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", Tokens[token]);
        return http;
    }

    /// <summary>Stops a server with SIGTERM and waits until its replacement is ready.</summary>
    public async Task Replace(string name)
    {
        var former = Pid(name);
        RunningInstallation.Signal(former, "TERM");
        await RunsAgain(name, former);
    }

    /// <summary>Waits until a new process has replaced the server and is ready.</summary>
    public async Task RunsAgain(string name, int former)
    {
        using var http = new HttpClient { Timeout = TimeSpan.FromSeconds(5) };
        await Until($"{name} to restart", async () =>
        {
            if (Pid(name) == former || DevFile.Read(Data.GetDevFilePath(name)) is not { } dev) return false;
            try
            {
                using var answer = await http.GetAsync(new Uri(dev.Api + "/readyz"));
                return answer.IsSuccessStatusCode;
            }
            catch (Exception e) when (e is HttpRequestException or TaskCanceledException)
            {
                return false;
            }
        });
    }

    /// <summary>Returns the entire log of a server or worker.</summary>
    public string Log(string host)
    {
        using var log = new StreamReader(
            new FileStream(Path.Combine(Data.LogsDirectory, host + ".log"), FileMode.Open, FileAccess.Read, FileShare.ReadWrite));
        return log.ReadToEnd();
    }

    /// <summary>Waits until the text appears in the part of the log that follows <paramref name="before"/>.</summary>
    public Task Logs(string host, string text, string before) =>
        Until($"{host} to log '{text}'", () => Task.FromResult(Log(host)[before.Length..].Contains(text, StringComparison.Ordinal)));

    /// <summary>Waits until the supervisor has printed the text.</summary>
    private Task Said(string text) => Until($"the output '{text}'", () => Task.FromResult(Output().Contains(text, StringComparison.Ordinal)));

    private async Task Until(string awaited, Func<Task<bool>> condition)
    {
        var poller = new Poller(Bound, TimeSpan.FromMilliseconds(50)) { DescribeState = Output };
        await poller.UntilAsync(async () =>
        {
            if (await condition()) return true;
            if (_up.HasExited) throw new InvalidOperationException($"The supervisor exited while the test waited for {awaited}:\n{Output()}");
            return false;
        }, awaited);
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        if (!_up.HasExited) RunningInstallation.Signal(_up, "TERM");
        await _up.WaitForExitAsync().WaitAsync(Bound);
        _up.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    private void MakeCertificates()
    {
        var repository = new DirectoryInfo(AppContext.BaseDirectory);
        while (!File.Exists(Path.Combine(repository.FullName, "Cavra.Actors.sln")))
            repository = repository.Parent!;
        using var prepare = Process.Start(
            new ProcessStartInfo(Path.Combine(repository.FullName, "deploy/compose/prepare"), [Certificates])
            {
                UseShellExecute = false,
                RedirectStandardOutput = true,
            }
        )!;
        prepare.WaitForExit();
        if (prepare.ExitCode != 0) throw new InvalidOperationException($"prepare ended with {prepare.ExitCode}");
    }

    private string Output()
    {
        lock (_lines) return string.Join('\n', _lines);
    }

    private sealed class NextHost(IReadOnlyList<Uri> hosts) : DelegatingHandler(new SocketsHttpHandler { MaxConnectionsPerServer = 1024 })
    {
        private int _next;

        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            request.RequestUri = new Uri(hosts[(int)((uint)Interlocked.Increment(ref _next) % hosts.Count)], request.RequestUri!.PathAndQuery);
            return base.SendAsync(request, cancellationToken);
        }
    }
}
