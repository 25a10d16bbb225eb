namespace Cavra.Actors.ConsoleTests.Source;

/// <summary>The console's logic, by its own tests. They need no installation, so they run while the others' one starts.</summary>
[Trait("Tier", "Fast")]
public sealed class LogicTests
{
    [Fact]
    public async Task Vitest_Passes() => await Tools.Run("npx", "vitest", "run");
}
