using Cavra.Actors.Runbooks.HostChanges;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.Guards;
using Cavra.Actors.WorkerAgent.ReversibleChanges;

namespace Cavra.Actors.WorkerAgent.HostChanges.Preview;

/// <summary>The calculated effect of a step on one host.</summary>
/// <param name="Before">The inspected paths before the step. Null if the login user cannot see enough.</param>
/// <param name="After">The same paths after the step.</param>
internal sealed record HostPreview(string Text, Dictionary<string, HostFile>? Before, Dictionary<string, HostFile>? After) : IChangePreview
{
    /// <summary>The output of an optional preview that could not be calculated.</summary>
    internal const string NoDiffText = "no diff is available";

    internal string Fingerprint { get; init; } = "";

    /// <summary>An approval that was given without a diff stays valid if one can be calculated later.</summary>
    public IEnumerable<string> FormatEquivalentTexts() => [NoDiffText + "\n"];

    /// <exception cref="PreviewException">The command would fail.</exception>
    internal static async Task<HostPreview> CalculateAsync(
        HostReport report, StepExecution step, PlannedHost host, PreviewContentReader contents, CancellationToken cancellationToken)
    {
        var changes = step.LaterSteps.Where(later => later.HostChange is not null && later.Hosts.Any(other => other.Name == host.Name)).ToList();
        var owner = step.PreviewedStep ?? changes.Find(later => later.Preview?.PreviewStepId == step.Planned!.StepId)
            ?? throw new PreviewException("the plan has no step for this preview");
        // The plan omits the files of earlier commands whose changes cannot be calculated.
        if (owner.HostChange!.IsDiffOptional)
            changes.RemoveAll(change => change.HostChange!.Items.Except(step.Planned!.HostChange!.Items).Any());
        var tree = new HostFileTree(report.GetFiles("current"));
        var accounts = new HostAccounts(report);
        var simulator = new FileOperationSimulator(tree, accounts, contents);
        try
        {
            var earlierSteps = new EarlierStepSimulator(simulator);
            foreach (var earlier in changes.Where(change => change.Number < owner.Number && step.ChangeScope!.Steps.Contains(change.Number)))
                await earlierSteps.ApplyAsync(earlier, cancellationToken);
            earlierSteps.ThrowIfPathsAreUnknown(owner);
            tree.BeginStep(accounts.Login);
            var before = tree.TakeSnapshot();
            var operations = HostCommandAnalyzer.Analyze(owner, owner.Command).Operations;
            var user = accounts.GetUser(owner.HostChange!.Account);
            var limits = HostChangeScript.SavesNothing(owner) ? null
                : new SaveLimitChecker(report, accounts, user) { IsGuarded = owner.Guard is not null };
            limits?.CheckServices(operations);
            await simulator.ApplyAsync(operations, cancellationToken);
            if (user.IsRoot && limits is not null)
                tree.ThrowIfOthersCanSwapChanges();
            var after = tree.TakeSnapshot();
            var remaining = before.ExceptBy(tree.DirectoryChanges.Where(change => change.IsRename).Select(change => change.Source), file => file.Key)
                .ToDictionary(StringComparer.Ordinal);
            var files = tree.ChangedPaths.Select(path => CompareFile(path, remaining, after[path])).ToList();
            limits?.CheckFiles(files);
            limits?.CheckDirectories(tree.DirectoryChanges);
            var renames = ConcurrentWriteFilter.IgnoreUntouchedContent(operations, before, after);
            files = ConcurrentWriteFilter.OmitRenames(files, renames);
            var services = operations.Where(operation => operation.Kind == HostOperationKind.Service)
                .Select(operation => $"{operation.Name} service {operation.Target}");
            var otherChanges = renames.Select(rename => $"rename {rename.Source} to {rename.Destination}")
                .Concat(tree.DirectoryChanges.Select(change => change.Description)).Concat(services);
            var text = HomeWarning.Format(owner, report, files) + FileChangeFormatter.Format(files, otherChanges, step.Redactor.MaskText);
            return new(text, before, after) { Fingerprint = FileChangeFormatter.ComputeFingerprint(files) };
        }
        catch (PreviewException error) when (error.IsInaccessible)
        {
            return new($"Warning: this change is neither previewed nor verified, because {error.Message}.\n", null, null);
        }
    }

    /// <summary>Accepts what services wrote while they stopped, wherever the step then moves or copies it unchanged.</summary>
    internal HostPreview AllowContentOf(Dictionary<string, HostFile> saved)
    {
        if (Before is null || After is null)
            return this;
        // A file that the step only reads is not saved, so its present content is unknown.
        var outdated = Before.Where(entry => entry.Value.Kind == HostFileKind.File)
            .Where(entry => saved.GetValueOrDefault(entry.Key)?.Digest != entry.Value.Digest)
            .Select(entry => entry.Value.Digest).ToHashSet(StringComparer.Ordinal);
        var after = new Dictionary<string, HostFile>(After, StringComparer.Ordinal);
        foreach (var (path, file) in After.Where(entry => outdated.Contains(entry.Value.Digest)))
            after[path] = file with { Digest = null };
        return this with { After = after };
    }

    /// <summary>Returns a path whose saved state is not the inspected one, or null.</summary>
    internal string? FindMismatchBefore(Dictionary<string, HostFile> saved) =>
        saved.FirstOrDefault(entry => Before?.GetValueOrDefault(entry.Key) is { } expected && !expected.Matches(entry.Value)).Key;

    /// <summary>Describes a path that did not end up as calculated, or returns null.</summary>
    internal string? FindMismatchAfter(Dictionary<string, HostFile> saved, Dictionary<string, HostFile> recorded)
    {
        foreach (var (path, real) in After is null ? [] : recorded)
        {
            var expected = After!.GetValueOrDefault(path) ?? saved.GetValueOrDefault(path, HostFile.Absent);
            if (expected.Matches(real))
                continue;
            var difference = expected.Kind != real.Kind ? $"the type '{real.ToVersion().Type}'"
                : (expected with { Digest = null }).Matches(real) ? "other content"
                : $"mode {real.ModeText} and owner {real.OwnerText}";
            return $"unlike in the preview, the command left {path} with {difference}";
        }

        return null;
    }

    private static (string Path, HostFile Before, HostFile After) CompareFile(string path, Dictionary<string, HostFile> before, HostFile after)
    {
        var previous = before.GetValueOrDefault(path, HostFile.Absent);
        if (after.Kind != HostFileKind.File)
            return (path, previous, after);
        var origin = before.Values.FirstOrDefault(file => file.Inode == after.Inode, previous);
        return (path, previous, after with
        {
            LostExtras = (previous.Extras | origin.Extras) & ~after.Extras,
            IsSplitFromLinks = previous is { Kind: HostFileKind.File, LinkCount: > 1 } && previous.Inode != after.Inode,
        });
    }
}
