using System.Text.RegularExpressions;
using Cavra.Actors.Cli.Runbooks;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.StepConnectors.Ansible;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;
using RunbookVersion = Cavra.Actors.Client.Models.RunbookVersion;

namespace Cavra.Actors.Cli.Upgrades;

/// <summary>Finds the playbooks that this release treats differently.</summary>
internal sealed partial class PlaybookChecker(FolderCopyFinder copies)
{
    private const string Advice = "set 'rollout: {at_once: 100%}' without a canary.";

    private readonly Dictionary<string, Dictionary<string, string>?> _copies = new(StringComparer.Ordinal);

    /// <param name="stored">The runbook version as the server returns it. An upgraded server adds the playbooks' run_once tasks as warnings.</param>
    internal IEnumerable<UpgradeFinding> Check(PlannedStep step, RunbookVersion stored)
    {
        if (step.Connector != "ansible" || StepFolder.FindArchive(step) is not { } archive) yield break;
        var hasWaves = step is { Hosts: { IsDefault: false, Length: > 1 } hosts, Rollout: { } rollout }
            && (rollout.AtOnce < hosts.Length || rollout.Canary > 0);
        var name = PlanComparer.FormatStep(step);
        if (FindCopy(archive, step.Command.Argv) is not { } files)
        {
            if (!hasWaves) yield break;
            if (!stored.Has(nameof(stored.Warnings)))
            {
                yield return new("playbook_in_waves", $"{name} runs in waves, and this server cannot show its playbook. To have it read, run "
                    + $"this command in a directory that contains the saved folder. If it has run_once tasks or hosts that share data, {Advice}");
            }

            foreach (var warning in stored.Warnings.Where(warning => PhraseFallback.IsWarningAboutStep(warning, step.Name)))
                yield return new("run_once", warning);
            yield break;
        }

        if (hasWaves && RunOnceScanner.FindWarning(step.Name, step.Command.Argv, files) is { } runOnce) yield return new("run_once", runOnce);
        if (hasWaves && FindLine(files, SharingRegex()) is { } sharing)
            yield return new("shared_data", $"{name} runs in waves, and {sharing} may use data of other hosts. If the step does that, {Advice}");
        if (FindLine(files, FetchRegex()) is { } fetch)
            yield return new("fetched_files", $"{name}: {fetch} fetches a file, which becomes an artifact. If it is secret, set no_log on the task.");
    }

    private static string? FindLine(Dictionary<string, string> files, Regex pattern) => files.OrderBy(file => file.Key, StringComparer.Ordinal)
        .Select(file => pattern.Match(file.Value) is { Success: true } match
            ? $"{file.Key}:{file.Value.AsSpan(0, match.Index).Count('\n') + 1}" : null)
        .FirstOrDefault(place => place is not null);

    private Dictionary<string, string>? FindCopy(InputFile archive, ImmutableArray<string> arguments)
    {
        if (_copies.TryGetValue(archive.Sha256, out var files)) return files;
        var playbooks = arguments.Where(word => Path.GetExtension(word) is ".yml" or ".yaml").ToList();
        var copy = copies.Find(archive.Sha256, archive.Size, directory => playbooks.Exists(playbook => File.Exists(Path.Join(directory, playbook))));
        return _copies[archive.Sha256] = copy is null ? null : LocalPlaybookScanner.ReadYamlFiles(copy);
    }

    [GeneratedRegex(@"^[^#\n]*(\bhostvars(\[ *[^i ]|\[ *item|[^\[])|\bansible_play_batch\b|\bgroup_by:|lookup\( *.(ansible\.builtin\.)?password\b)",
        RegexOptions.Multiline | RegexOptions.ExplicitCapture | RegexOptions.NonBacktracking)]
    private static partial Regex SharingRegex();

    [GeneratedRegex(@"^[ -]*(ansible\.builtin\.)?fetch:", RegexOptions.Multiline | RegexOptions.ExplicitCapture | RegexOptions.NonBacktracking)]
    private static partial Regex FetchRegex();
}
