using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Text.Json.Nodes;
using Cavra.Actors.Installation.Files;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Postgres;

namespace Cavra.Actors.SystemTests.Cluster;

/// <summary>Tests the <c>cavra-silo</c> program as operators start it.</summary>
public sealed class SiloProgramTests : IDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);
    private readonly DataDirectory _data = new(Directory.CreateTempSubdirectory("cavra-silo-").FullName);
    private readonly List<Process> _processes = [];

    [Theory]
    [InlineData("--help", "^Usage: cavra-silo")]
    [InlineData("--version", @"^\d+\.\d+\.\d+")]
    public async Task Silo_HelpOrVersionOption_PrintsAndExits(string option, string expected)
    {
        var (code, output, error) = await WaitForExitAsync(StartProgram("Silo", [], option));

        code.ShouldBe(0, error);
        output.ShouldMatch(expected);
        Directory.EnumerateFileSystemEntries(_data.Root).ShouldBeEmpty();
    }

    [Theory]
    [InlineData("both", "cavra-host")]
    [InlineData("client", "cavra-host")]
    [InlineData("worker", "cavra-worker")]
    [InlineData("", "CAVRA_DATABASE")]
    public async Task Silo_UnsupportedRoleOrNoDatabase_FailsWithHint(string role, string expected)
    {
        var (code, _, error) = await WaitForExitAsync(StartProgram("Silo", new() { ["CAVRA_CLUSTER__ROLE"] = role }));

        code.ShouldBe(1, error);
        error.ShouldStartWith("cavra-silo: error: ");
        error.ShouldContain(expected);
        Directory.EnumerateFileSystemEntries(_data.Root).ShouldBeEmpty();
    }

    [Theory]
    [NightlyData("CAVRA_API_PORT")]
    [InlineData("CAVRA_CLUSTER__SILO_PORT")]
    public async Task Silo_PortInUse_FailsNamingSetting(string variable)
    {
        await using var database = await TestDatabase.CreateAsync();
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var port = ((IPEndPoint)listener.LocalEndpoint).Port.ToString(CultureInfo.InvariantCulture);

        var silo = StartProgram("Silo", new() { ["CAVRA_DATABASE"] = database.OwnerConnectionString, [variable] = port });
        var (code, _, error) = await WaitForExitAsync(silo);

        code.ShouldBe(1, error);
        error.ShouldContain(port);
        error.ShouldContain(variable);
    }

    /// <summary>Installations that predate the silo program start the API server with the silo role.</summary>
    [Theory]
    [InlineData("Silo", "", "dev-silo-*.json")]
    [InlineData("ApiHost", "silo", "dev-*.json")]
    public async Task Silo_Running_ServesOnlyHealthAndMetrics(string project, string role, string devFilePattern)
    {
        await using var database = await TestDatabase.CreateAsync();
        var silo = StartProgram(project, new() { ["CAVRA_DATABASE"] = database.OwnerConnectionString, ["CAVRA_CLUSTER__ROLE"] = role });
        using var http = new HttpClient { BaseAddress = await WaitUntilReadyAsync(silo, devFilePattern) };

        (await http.GetStringAsync("/healthz")).ShouldBe("""{"status":"ok"}""");
        JsonNode.Parse(await http.GetStringAsync("/readyz"))!["checks"]!.AsObject().Select(check => check.Key)
            .ShouldBe(["start", "database", "disk", "runtime", "policy"]);
        var metrics = await http.GetStringAsync("/metrics");
        foreach (var name in new[] { "http_requests_total", "process_resident_memory_bytes", "policy_data_stale", "clock_steps_total" })
            metrics.ShouldContain("\n" + name);
        (HttpMethod Method, string Path, HttpStatusCode Status)[] requests =
        [
            (HttpMethod.Head, "/readyz", HttpStatusCode.OK),
            (HttpMethod.Post, "/readyz", HttpStatusCode.MethodNotAllowed),
            (HttpMethod.Get, "/", HttpStatusCode.NotFound),
            (HttpMethod.Get, "/api/v1/executions", HttpStatusCode.NotFound),
            (HttpMethod.Post, "/mcp", HttpStatusCode.NotFound),
        ];
        foreach (var (method, path, status) in requests)
        {
            using var request = new HttpRequestMessage(method, path);
            using var response = await http.SendAsync(request);
            response.StatusCode.ShouldBe(status, $"{method} {path}");
            response.Content.Headers.ContentType!.MediaType.ShouldBe(response.IsSuccessStatusCode ? "application/json" : "application/problem+json");
        }

        RunningInstallation.SendSignal(silo, "TERM");
        var (code, _, error) = await WaitForExitAsync(silo);
        code.ShouldBe(0, error);
        Directory.GetFiles(_data.Root, "dev*.json").ShouldBeEmpty();
    }

    [Fact]
    public void Silo_BuildOutput_ExcludesConsoleSignInMcpAndWorkerFiles()
    {
        var files = Directory.GetFileSystemEntries(Path.GetDirectoryName(GetProgramPath("Silo"))!).Select(file => Path.GetFileName(file)).ToList();

        files.ShouldContain("Cavra.Actors.Grains.dll");
        files.ShouldNotContain("console");
        foreach (var part in new[] { "ApiHost", "WorkerAgent", "ModelContextProtocol", "OpenIdConnect", "MySqlConnector" })
            files.Where(file => file.Contains(part, StringComparison.Ordinal)).ShouldBeEmpty();
    }

    public void Dispose()
    {
        foreach (var process in _processes)
        {
            process.Kill();
            process.WaitForExit(Timeout);
            process.Dispose();
        }

        Directory.Delete(_data.Root, recursive: true);
    }

    private static string GetProgramPath(string project) =>
        Path.Combine(RunningCluster.BinariesRoot, project, RunningCluster.BuildConfiguration, $"Cavra.Actors.{project}.dll");

    private static async Task<(int Code, string Output, string Error)> WaitForExitAsync(Process process)
    {
        using var timeout = new CancellationTokenSource(Timeout);
        var output = await Task.WhenAll(process.StandardOutput.ReadToEndAsync(timeout.Token), process.StandardError.ReadToEndAsync(timeout.Token));
        await process.WaitForExitAsync(timeout.Token);
        return (process.ExitCode, output[0], output[1]);
    }

    private Process StartProgram(string project, Dictionary<string, string> variables, params string[] arguments)
    {
        var start = new ProcessStartInfo("dotnet", [GetProgramPath(project), .. arguments])
        {
            UseShellExecute = false,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            Environment = { ["CAVRA_DATA"] = _data.Root, ["CAVRA_API_PORT"] = "0", ["CAVRA_LOG_STDOUT"] = "off" },
        };
        foreach (var (name, value) in variables) start.Environment[name] = value;
        _processes.Add(Process.Start(start)!);
        return _processes[^1];
    }

    private async Task<Uri> WaitUntilReadyAsync(Process silo, string devFilePattern)
    {
        Uri? api = null;
        using var http = new HttpClient();
        var poller = new Poller(Timeout, TimeSpan.FromMilliseconds(50));
        await poller.UntilAsync(async cancellationToken =>
        {
            if (silo.HasExited) throw new InvalidOperationException("The silo exited: " + await silo.StandardError.ReadToEndAsync(cancellationToken));
            if (Directory.GetFiles(_data.Root, devFilePattern).Select(DevFile.Read).FirstOrDefault() is not { } dev) return false;
            api = new Uri(dev.Api);
            using var response = await http.GetAsync(dev.Api + "/readyz", cancellationToken);
            return response.IsSuccessStatusCode;
        }, "the silo to be ready");
        return api!;
    }
}
