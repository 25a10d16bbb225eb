using System.Diagnostics;
using Cavra.Actors.Cli.Tests.StandIn;
using Cavra.Actors.Testing;

namespace Cavra.Actors.Cli.Tests.Connection;

/// <summary>Runs the CLI as a separate process, because proxy settings come from the process environment.</summary>
public sealed class ProxyTests
{
    [Theory]
    [InlineData("http_proxy")]
    [InlineData("all_proxy")]
    public async Task ACompanysProxyIsSet_AnApiOnLoopback_IsReachedDirectly(string variable)
    {
        await using var api = (await StandInApi.StartAsync()).On("GET /api/v1/executions?limit=1&steps=false", """{"items":[]}""");
        // Nothing listens on the proxy port, so any proxied request would fail.
        var (code, error) = await Run(api.Address, variable, "http://127.0.0.1:1");

        code.ShouldBe(0, error);
        api.Requests.Count.ShouldBe(1);
    }

    private static async Task<(int Code, string Error)> Run(string api, string variable, string proxy)
    {
        var dotnet = Environment.ProcessPath is { } host && Path.GetFileNameWithoutExtension(host) == "dotnet" ? host : "dotnet";
        // Run the CLI from its own output directory. The test directory lacks assemblies that the tests get from their shared framework.
        var client = Path.Combine(RunningCluster.Programs, "Cli", RunningCluster.Configuration, "Cavra.Actors.Cli.dll");
        var start = new ProcessStartInfo(dotnet, [client, "run", "list", "-n", "1"])
        {
            RedirectStandardError = true,
            RedirectStandardOutput = true,
            UseShellExecute = false,
        };
        foreach (var name in start.Environment.Keys.Where(k => k.EndsWith("_proxy", StringComparison.OrdinalIgnoreCase)).ToList())
            start.Environment.Remove(name);
        start.Environment[variable] = proxy;
        start.Environment["CAVRA_API"] = api;
        start.Environment["CAVRA_TOKEN"] = "token-of-the-test";
        using var process = Process.Start(start)!;
        var output = process.StandardOutput.ReadToEndAsync();
        var error = await process.StandardError.ReadToEndAsync();
        await process.WaitForExitAsync().WaitAsync(TimeSpan.FromSeconds(60));
        return (process.ExitCode, await output + error);
    }
}
