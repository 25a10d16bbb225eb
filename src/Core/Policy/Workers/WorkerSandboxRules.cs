using Cavra.Actors.Policy.Sandbox;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;
using Cavra.Actors.Workers;

namespace Cavra.Actors.Policy.Workers;

/// <summary>Determines which sandbox profiles a worker cannot run, and why. A worker reports each such profile in a label.</summary>
public static class WorkerSandboxRules
{
    /// <summary>The label of a worker in a container: <c>docker</c> or <c>kubernetes</c>.</summary>
    public const string PlatformLabel = "platform";

    /// <summary>The label of a worker that runs prod steps under its container's limits. Its value describes them.</summary>
    public const string ContainerLimitsLabel = "container_limits";

    private const string LabelPrefix = "cannot_run.";

    // Servers reject a registration with a longer label.
    private const int MaxLabelLength = 128;

    /// <summary>Creates the label that reports why a profile cannot run.</summary>
    public static KeyValuePair<string, string> CreateLabel(string profile, string cause)
    {
        var line = string.Concat(cause.Select(c => char.IsControl(c) || char.IsSurrogate(c) ? ' ' : c)).Trim();
        return new(LabelPrefix + profile, line.Length > MaxLabelLength ? line[..(MaxLabelLength - 3)] + "..." : line);
    }

    /// <summary>Returns the profiles of an environment. Profile names start with their environment's name.</summary>
    public static IEnumerable<string> ListProfiles(TargetEnvironment environment) =>
        SandboxProfile.Names.Where(name => name.StartsWith(environment.ToWireName() + "-", StringComparison.Ordinal));

    /// <summary>Returns why the worker cannot run the profile, or null if it can. The text follows the worker's name.</summary>
    public static string? FindProfileProblem(WorkerView worker, string profile)
    {
        if (worker.Labels.TryGetValue(LabelPrefix + profile, out var cause))
            return $"cannot run the sandbox profile {profile}: {cause.TrimEnd('.')}. {GetAdvice(worker)}";

        // A worker that declares neither profiles nor problems validates the profile in its pre-flight check.
        return worker.Sandbox.IsEmpty || worker.Sandbox.Contains(profile, StringComparer.Ordinal)
            ? null
            : $"does not support the sandbox profile {profile}";
    }

    /// <summary>Returns the problems that the worker reports for the profiles of its environments, with the fix, or null.</summary>
    public static string? FindProblem(WorkerView worker) =>
        DescribeCauses(worker) is { } causes ? $"Worker {worker.WorkerId} {causes}. {GetAdvice(worker)}." : null;

    /// <summary>Like <see cref="FindProblem"/>, without the worker's name and the fix.</summary>
    public static string? DescribeCauses(WorkerView worker)
    {
        var causes = worker.Environments.SelectMany(ListProfiles).Where(profile => worker.Labels.ContainsKey(LabelPrefix + profile))
            .GroupBy(profile => worker.Labels[LabelPrefix + profile], StringComparer.Ordinal)
            .Select(profiles => $"cannot run {string.Join(", ", profiles)}: {profiles.Key.TrimEnd('.')}").ToList();
        return causes.Count == 0 ? null : string.Join(". It ", causes);
    }

    private static string GetAdvice(WorkerView worker) =>
        worker.Labels.ContainsKey(PlatformLabel) ? "Its container's log has the fix" : "For the fix, run `cavra doctor` on its machine";
}
