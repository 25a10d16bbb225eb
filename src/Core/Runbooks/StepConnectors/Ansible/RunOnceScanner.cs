using System.Text.RegularExpressions;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.StepConnectors.Ansible;

/// <summary>
/// Finds <c>run_once</c> in a playbook and in the files and roles that it names. It only reads text, so its result is a warning: the worker
/// decides with Ansible's own parser.
/// </summary>
public static partial class RunOnceScanner
{
    private const int MaxFiles = 500;

    /// <summary>Returns whether the step is a playbook that can have several hosts and does not start them all at once.</summary>
    public static bool MayRunInWaves(RunbookStep step) =>
        step is { Connector: "ansible", Hosts.IsDefaultOrEmpty: false, Rollout: not { AtOnce: { IsPercent: true, Value: 100 }, Canary: 0 } }
        && (step.Hosts is not [not "all" and var host] || host.AsSpan().ContainsAny(",=*{"));

    /// <summary>Returns whether the step is a playbook whose hosts are split into several batches.</summary>
    public static bool RunsInWaves(PlannedStep step)
    {
        if (step is not { Connector: "ansible", Hosts.IsDefault: false, Rollout: { } rollout }) return false;
        return step.Hosts.Length > 1 && (rollout.AtOnce < step.Hosts.Length || rollout.Canary > 0);
    }

    /// <summary>Returns a warning for a step that runs in waves, or null.</summary>
    /// <param name="files">The text of the folder's YAML files by relative path.</param>
    public static string? FindWarning(string stepName, IReadOnlyList<string> arguments, IReadOnlyDictionary<string, string> files)
    {
        var pending = new Queue<string>(files.Keys.Where(path => arguments.Contains(path) || arguments.Contains("./" + path)));
        var seen = pending.ToHashSet(StringComparer.Ordinal);
        while (seen.Count <= MaxFiles && pending.TryDequeue(out var path))
        {
            var text = files[path];
            if (RunOnceRegex().Match(text) is { Success: true } match)
                return $"step '{stepName}': {path}:{text.AsSpan(0, match.Index + match.Length).Count('\n') + 1} has run_once, but the step runs in "
                    + "waves. If that task makes changes, the step is refused. Set 'rollout: {at_once: 100%}' without a canary, and 'serial' in the play.";
            var words = WordRegex().Matches(text).Select(word => word.Value).ToHashSet(StringComparer.Ordinal);
            foreach (var other in files.Keys.Where(other => IsNamed(other, words) && seen.Add(other))) pending.Enqueue(other);
        }

        return null;
    }

    private static bool IsNamed(string path, HashSet<string> words) => path.Split('/') switch
    {
        [.., var role, "tasks" or "handlers" or "meta", "main.yml" or "main.yaml"] =>
            words.Contains(role) || words.Any(w => w.EndsWith("." + role, StringComparison.Ordinal)),
        var parts => words.Contains(parts[^1]),
    };

    [GeneratedRegex(@"^[^#\n]*\brun_once: *[""']?(true|yes|on)\b",
        RegexOptions.Multiline | RegexOptions.IgnoreCase | RegexOptions.ExplicitCapture | RegexOptions.NonBacktracking)]
    private static partial Regex RunOnceRegex();

    [GeneratedRegex(@"[\w.-]+", RegexOptions.None, Timeout.Infinite)]
    private static partial Regex WordRegex();
}
