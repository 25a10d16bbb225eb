using Xunit.v3;

namespace Cavra.Actors.Testing.Facts;

/// <summary>
/// Skips a test if <c>./cavra test</c> has found that the machine lacks what it needs. xUnit reports a skip in a fixture as a failure of its
/// tests, so <c>.ci/trx.awk</c> recognizes the message.
/// </summary>
public static class TestPrerequisites
{
    private static readonly string[] Missing = (Environment.GetEnvironmentVariable("CAVRA_TEST_MISSING") ?? "").Split(' ');

    public static void RequireSandbox() => Require("sandbox");

    public static void RequireNode() => Require("node");

    private static void Require(string name)
    {
        if (Missing.Contains(name)) throw new InvalidOperationException($"{DynamicSkipToken.Value}missing prerequisite: {name}");
    }
}
