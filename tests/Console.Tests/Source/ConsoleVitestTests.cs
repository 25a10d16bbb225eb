namespace Cavra.Actors.ConsoleTests.Source;

/// <summary>Runs the console's own unit tests. They need no instance, so they run while the shared instance starts.</summary>
[Trait("Tier", "Fast")]
public sealed class ConsoleVitestTests
{
    [Fact]
    public async Task Vitest_ConsoleUnitTests_Pass() => await ConsoleToolRunner.RunAsync("npx", "vitest", "run");
}
