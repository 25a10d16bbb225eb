using System.Diagnostics;
using System.Net;
using System.Net.Http.Json;
using System.Net.Sockets;
using Cavra.Actors.Testing.Documents;
using Cavra.Actors.Testing.Facts;

namespace Cavra.Actors.Testing.Processes;

/// <summary>
/// Runs a real, unclustered Alertmanager on a free loopback port. It uses the sample configuration from deploy/observability with only the
/// URL, paths and delays changed.
/// </summary>
public sealed class AlertmanagerServer : IAsyncDisposable
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(60);
    public static readonly Poller Poller = new(WaitTimeout, TimeSpan.FromMilliseconds(50));
    private readonly string _folder = Directory.CreateTempSubdirectory("cavra-alertmanager-").FullName;
    private readonly Process _process;
    private readonly HttpClient _client;

    private AlertmanagerServer(Uri hookUrl, string secret)
    {
        var port = FindFreePort();
        _client = new() { BaseAddress = new($"http://127.0.0.1:{port}") };
        File.WriteAllText(GetTempFilePath("secret"), secret);
        var sample = Path.Combine(GeneratedDocument.Root, "deploy/observability/alertmanager/alertmanager.yml");
        File.WriteAllText(GetTempFilePath("alertmanager.yml"), File.ReadAllText(sample)
            .Replace("https://cavra.example.com/hooks/HOOK", hookUrl.AbsoluteUri, StringComparison.Ordinal)
            .Replace("/etc/alertmanager/cavra-hook.secret", GetTempFilePath("secret"), StringComparison.Ordinal)
            .Replace("group_wait: 10s", "group_wait: 0s", StringComparison.Ordinal)
            .Replace("group_interval: 1m", "group_interval: 1s", StringComparison.Ordinal));
        var program = TestPrograms.Find("prometheus-alertmanager") ?? TestPrograms.Require("alertmanager");
        _process = Process.Start(new ProcessStartInfo(program,
        [
            "--config.file=" + GetTempFilePath("alertmanager.yml"), "--storage.path=" + GetTempFilePath("data"),
            $"--web.listen-address=127.0.0.1:{port}", "--cluster.listen-address=",
        ])
        { RedirectStandardError = true, UseShellExecute = false })!;
    }

    public static async Task<AlertmanagerServer> StartAsync(Uri hook, string secret)
    {
        var server = new AlertmanagerServer(hook, secret);
        await Poller.UntilAsync(server.IsReadyAsync);
        return server;
    }

    /// <summary>Posts an alert as Prometheus would. An alert with a past end time is resolved.</summary>
    public async Task PostAlertAsync(string name, DateTimeOffset startsAt, DateTimeOffset? endsAt = null)
    {
        var alert = new { labels = new { alertname = name }, annotations = new { summary = name + " fired" }, startsAt, endsAt };
        using var response = await _client.PostAsJsonAsync(new Uri("/api/v2/alerts", UriKind.Relative), new[] { alert });
        response.EnsureSuccessStatusCode();
    }

    public async ValueTask DisposeAsync()
    {
        _process.Kill();
        await _process.WaitForExitAsync();
        _process.Dispose();
        _client.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    private string GetTempFilePath(string name) => Path.Combine(_folder, name);

    private async Task<bool> IsReadyAsync()
    {
        if (_process.HasExited) throw new InvalidOperationException("alertmanager ended: " + await _process.StandardError.ReadToEndAsync());
        try
        {
            using var response = await _client.GetAsync(new Uri("/-/ready", UriKind.Relative));
            return response.IsSuccessStatusCode;
        }
        catch (HttpRequestException)
        {
            return false;
        }
    }

    private static int FindFreePort()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        return ((IPEndPoint)listener.LocalEndpoint).Port;
    }
}
