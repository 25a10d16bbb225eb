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
    public async Task ApiRequest_LoopbackApi_BypassesProxy(string variable)
    {
        await using var api = (await StandInApi.StartAsync()).AddResponse("GET /api/v1/executions?limit=1&steps=false", """{"items":[]}""");
        // Nothing listens on the proxy port, so any proxied request would fail.
        var (exitCode, error) = await RunCliWithProxyAsync(api.Address, variable, "http://127.0.0.1:1");

        exitCode.ShouldBe(0, error);
        api.Requests.Count.ShouldBe(1);
    }

    private static async Task<(int Code, string Error)> RunCliWithProxyAsync(string api, string variable, string proxy)
    {
        var dotnet = Environment.ProcessPath is { } processPath && Path.GetFileNameWithoutExtension(processPath) == "dotnet" ? processPath : "dotnet";
        // Run the CLI from its own output directory. The test directory lacks assemblies that the tests get from their shared framework.
        var cliPath = Path.Combine(RunningCluster.BinariesRoot, "Cli", RunningCluster.BuildConfiguration, "Cavra.Actors.Cli.dll");
        var startInfo = new ProcessStartInfo(dotnet, [cliPath, "run", "list", "-n", "1"])
        {
            RedirectStandardError = true,
            RedirectStandardOutput = true,
            UseShellExecute = false,
        };
        foreach (var name in startInfo.Environment.Keys.Where(k => k.EndsWith("_proxy", StringComparison.OrdinalIgnoreCase)).ToList())
            startInfo.Environment.Remove(name);
        startInfo.Environment[variable] = proxy;
        startInfo.Environment["CAVRA_API"] = api;
        startInfo.Environment["CAVRA_TOKEN"] = "token-of-the-test";
        using var process = Process.Start(startInfo)!;
        var output = process.StandardOutput.ReadToEndAsync();
        var error = await process.StandardError.ReadToEndAsync();
        await process.WaitForExitAsync().WaitAsync(TimeSpan.FromSeconds(60));
        return (process.ExitCode, await output + error);
    }
}
