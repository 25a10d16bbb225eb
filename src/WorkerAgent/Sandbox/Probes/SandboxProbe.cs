using Cavra.Actors.Policy.Sandbox;

namespace Cavra.Actors.WorkerAgent.Sandbox.Probes;

/// <summary>Runs inside a sandbox: attempts everything that must be blocked and prints one result line per probe.</summary>
internal static class SandboxProbe
{
    /// <summary>
    /// The first command-line argument that selects this mode. The profile name and the <see cref="ProbeSurroundings"/> arguments follow
    /// it.
    /// </summary>
    internal const string Verb = "--sandbox-probe";

    private const char Separator = '\t';
    private const string Stopped = "stopped";
    private const string End = "end";

    internal static int Run(string[] arguments)
    {
        var profile = SandboxProfile.Find(arguments[0])!;
        var surroundings = ProbeSurroundings.FromArguments(arguments[1..]);
        foreach (var probe in ProbeTable.Of(profile))
            Console.WriteLine($"{probe.Name}{Separator}{Try(probe, surroundings) ?? Stopped}");
        Console.WriteLine(End);
        return 0;
    }

    /// <summary>Parses the probe program's output. A probe that printed no result is treated as failed.</summary>
    internal static IEnumerable<ProbeResult> Read(SandboxProfile profile, string output)
    {
        var lines = output.Split('\n');
        var said = lines.Select(line => line.Split(Separator)).Where(parts => parts.Length == 2).GroupBy(parts => parts[0], StringComparer.Ordinal)
            .ToDictionary(parts => parts.Key, parts => parts.First()[1], StringComparer.Ordinal);
        var isWhole = lines.Contains(End, StringComparer.Ordinal);
        foreach (var probe in ProbeTable.Of(profile))
        {
            var result = said.GetValueOrDefault(probe.Name);
            var silence = isWhole ? "the sandbox test did not run" : "the sandbox test did not finish";
            yield return result is null
                ? new ProbeResult(probe.Name, probe.Control, silence) { IsOpen = !isWhole }
                : new ProbeResult(probe.Name, probe.Control, result == Stopped ? null : result);
        }
    }

    private static string? Try(Probe probe, ProbeSurroundings surroundings)
    {
        try
        {
            return probe.Run(surroundings);
        }
        catch (Exception error)
        {
            return $"the sandbox test failed: {error.Message.ReplaceLineEndings(" ")}";
        }
    }
}
