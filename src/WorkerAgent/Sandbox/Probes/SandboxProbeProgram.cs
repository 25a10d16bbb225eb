using Cavra.Actors.Policy.Sandbox;

namespace Cavra.Actors.WorkerAgent.Sandbox.Probes;

/// <summary>Runs inside a sandbox: attempts everything that must be blocked and prints one result line per probe.</summary>
internal static class SandboxProbeProgram
{
    /// <summary>
    /// The first command-line argument that selects this mode. The profile name and the <see cref="SandboxProbeContext"/> arguments follow
    /// it.
    /// </summary>
    internal const string ModeArgument = "--sandbox-probe";

    private const char Separator = '\t';
    private const string BlockedMarker = "stopped";
    private const string EndMarker = "end";

    internal static int Run(string[] arguments)
    {
        var profile = SandboxProfile.FindByName(arguments[0])!;
        var context = SandboxProbeContext.FromArguments(arguments[1..]);
        foreach (var probe in SandboxProbeCatalog.GetProbesForProfile(profile))
            Console.WriteLine($"{probe.Name}{Separator}{RunProbe(probe, context) ?? BlockedMarker}");
        Console.WriteLine(EndMarker);
        return 0;
    }

    /// <summary>Parses the probe program's output. A probe that printed no result is treated as failed.</summary>
    internal static IEnumerable<SandboxProbeResult> ParseResults(SandboxProfile profile, string output)
    {
        var lines = output.Split('\n');
        var resultsByName = lines.Select(line => line.Split(Separator)).Where(parts => parts.Length == 2)
            .GroupBy(parts => parts[0], StringComparer.Ordinal)
            .ToDictionary(parts => parts.Key, parts => parts.First()[1], StringComparer.Ordinal);
        var isComplete = lines.Contains(EndMarker, StringComparer.Ordinal);
        foreach (var probe in SandboxProbeCatalog.GetProbesForProfile(profile))
        {
            var result = resultsByName.GetValueOrDefault(probe.Name);
            var missingReason = isComplete ? "the sandbox test did not run" : "the sandbox test did not finish";
            yield return result is null
                ? new SandboxProbeResult(probe.Name, probe.Control, missingReason) { IsInconclusive = !isComplete }
                : new SandboxProbeResult(probe.Name, probe.Control, result == BlockedMarker ? null : result);
        }
    }

    private static string? RunProbe(SandboxProbeDefinition probe, SandboxProbeContext context)
    {
        try
        {
            return probe.Run(context);
        }
        catch (Exception error)
        {
            return $"the sandbox test failed: {error.Message.ReplaceLineEndings(" ")}";
        }
    }
}
