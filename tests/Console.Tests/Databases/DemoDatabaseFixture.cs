using System.Diagnostics;
using Cavra.Actors.ConsoleTests.Browser;
using Cavra.Actors.Testing;

namespace Cavra.Actors.ConsoleTests.Databases;

/// <summary>Adds the demo database to the shared instance. Tests may preview changes to it, but must not approve them.</summary>
public sealed class DemoDatabaseFixture(ConsoleFixture fixture) : IAsyncLifetime
{
    public ValueTask InitializeAsync() => RunCliAsync("demo", "db");

    public ValueTask DisposeAsync() => RunCliAsync("demo", "db", "--remove");

    private async ValueTask RunCliAsync(params string[] arguments)
    {
        var program = Path.Combine(RunningCluster.BinariesRoot, "Cli", RunningCluster.BuildConfiguration, "Cavra.Actors.Cli.dll");
        using var cli = Process.Start(new ProcessStartInfo("dotnet", [program, .. arguments])
        {
            UseShellExecute = false,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            Environment = { ["CAVRA_DATA"] = fixture.Installation.Data.Root },
        })!;
        using var timeout = new CancellationTokenSource(BrowserUser.WaitTimeout);
        var errors = await cli.StandardError.ReadToEndAsync(timeout.Token);
        await cli.WaitForExitAsync(timeout.Token);
        cli.ExitCode.ShouldBe(0, errors);
    }
}
