using Cavra.Actors.Hosts.Changes;
using Cavra.Actors.Hosts.Diffs;
using Cavra.Actors.Hosts.Inspections;
using Cavra.Actors.Hosts.Operations;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.Hosts.Guards;

namespace Cavra.Actors.WorkerAgent.Hosts.Preview;

/// <summary>Calculates what a step will do to the files that a host has reported.</summary>
internal sealed class HostPreviewCalculator
{
    private readonly HostReport _report;
    private readonly StepExecution _step;
    private readonly PlannedStep _owner;
    private readonly List<PlannedStep> _earlier;
    private readonly ImmutableArray<HostOperation> _operations;
    private readonly DiffPrivacy? _privacy;
    private readonly StepCredentialFiles _credentials;

    internal HostPreviewCalculator(HostReport report, StepExecution step, PlannedHost host)
    {
        _report = report;
        _step = step;
        var changes = step.LaterSteps.Where(later => later is { HostChange: not null, IsDryRun: false })
            .Where(later => later.Hosts.Any(other => other.Name == host.Name)).ToList();
        _owner = step.PreviewedStep ?? changes.Find(later => later.Preview?.PreviewStepId == step.Planned!.StepId)
            ?? throw new PreviewException("the plan has no step for this preview");
        _earlier = changes.FindAll(change => change.Number < _owner.Number && step.ChangeScope!.Steps.Contains(change.Number));
        // The plan omits the files of earlier commands whose changes cannot be calculated.
        if (_owner is { Inspection: not null } or { HostChange.IsDiffOptional: true } || step.IsPreview)
            _earlier.RemoveAll(change => change.HostChange!.Items.Except(_owner.Inspection?.Items ?? step.Planned!.HostChange!.Items).Any());
        _operations = [.. DiffOperations.List(_owner).SelectMany(ExpandMatches)];
        _privacy = _owner.Inspection is { } inspection ? new(report, inspection) : null;
        _credentials = new(_owner);
    }

    /// <summary>Whether the result could tell the requester about files that they cannot read without approval.</summary>
    internal bool IsPrivate => _privacy?.IsRevealedBy(_operations, _earlier.SelectMany(step => DiffOperations.List(step))) == true;

    /// <exception cref="PreviewException">The command would fail.</exception>
    internal async Task<HostPreview> CalculateAsync(PreviewContentReader contents, CancellationToken cancellationToken)
    {
        await contents.LoadUploadsAsync(cancellationToken);
        var tree = new HostFileTree(_report.GetFiles("current"), IsSecret);
        var accounts = new HostAccounts(_report);
        var simulator = new FileOperationSimulator(tree, accounts, contents);
        try
        {
            var earlierSteps = new EarlierStepSimulator(simulator);
            foreach (var earlier in _earlier)
                await earlierSteps.ApplyAsync(earlier, cancellationToken);
            earlierSteps.ThrowIfPathsAreUnknown(_owner);
            tree.BeginStep(accounts.Reader);
            var before = tree.TakeSnapshot();
            await simulator.ApplyAsync(_operations, cancellationToken);
            return Compare(before, tree, accounts) with { OmitsEarlierStep = earlierSteps.HasUnknownPaths };
        }
        catch (PreviewException error) when (error.IsInaccessible)
        {
            return new($"Warning: this change is neither previewed nor verified, because {error.Message}.\n", null, null);
        }
    }

    private bool IsSecret(string path, HostFile file) => _privacy?.IsSecret(path, file) ?? (file.IsOwnerOnly || _credentials.Contains(path));

    private HostPreview Compare(Dictionary<string, HostFile> before, HostFileTree tree, HostAccounts accounts)
    {
        var after = tree.TakeSnapshot();
        var remaining = before.ExceptBy(tree.DirectoryChanges.Where(change => change.IsRename).Select(change => change.Source), file => file.Key)
            .ToDictionary(StringComparer.Ordinal);
        var files = tree.ChangedPaths.Select(path => CompareFile(path, remaining, after[path])).ToList();
        var obstacle = FindObstacle(files, tree, accounts);
        var renames = ConcurrentWriteFilter.IgnoreUntouchedContent(_operations, before, after);
        files = ConcurrentWriteFilter.OmitRenames(files, renames);
        files = files.ConvertAll(file => file with { After = _credentials.Hide(file.Path, file.After) });
        if (_privacy is not null)
            files = files.ConvertAll(file => AddNames(file.Path, _privacy.Review(file.Path, file.Before), _privacy.Review(file.Path, file.After)));
        var services = _operations.Where(operation => operation.Kind == HostOperationKind.Service)
            .Select(operation => operation.IsReloadCommand ? $"run {operation.Target}" : $"{operation.Name} service {operation.Target}");
        var otherChanges = renames.Select(rename => $"rename {rename.Source} to {rename.Destination}")
            .Concat(tree.DirectoryChanges.Select(change => change.Description)).Concat(services);
        var warning = HomeWarning.Format(_owner, _report, files);
        return new(warning + FileChangeFormatter.Format(files, otherChanges, _step.Redactor.MaskText), before, after)
        {
            FormatEstimate = () => warning + FileChangeFormatter.FormatEstimate(files, otherChanges, _step.Redactor.MaskText),
            Fingerprint = FileChangeFormatter.ComputeFingerprint(files),
            Obstacle = obstacle,
            HasOnlyPublicFiles = files.Count + renames.Count + tree.DirectoryChanges.Count > 0 && before.Concat(after).All(tree.IsPublic),
            HasUnknownContent = files.Exists(file => file.After is { Kind: HostFileKind.File, Digest: null } && IsWritten(file.After)),
        };

        bool IsWritten(HostFile file) => before.Values.All(original => original.Stamp != file.Stamp);
    }

    private (string Path, HostFile Before, HostFile After) AddNames(string path, HostFile before, HostFile after)
    {
        var oldBytes = before.Kind == HostFileKind.Absent ? [] : before.Content;
        if (!EnvFileDiff.IsEnvFile(path) || !after.IsPrivate || oldBytes is null || after.Content is not { } newBytes)
            return (path, before, after);
        var command = string.Join(' ', _owner.Command.Argv);
        var names = EnvFileDiff.Format(Encoding.Latin1.GetString(oldBytes), Encoding.Latin1.GetString(newBytes), command);
        return (path, before, after with { ChangedNames = names });
    }

    private PreviewException? FindObstacle(List<(string Path, HostFile Before, HostFile After)> files, HostFileTree tree, HostAccounts accounts)
    {
        if (HostChangeScript.SavesNothing(_owner) || _owner.HostChange!.IsExpandedOnHost)
            return null;
        try
        {
            var user = accounts.GetUser(_owner.HostChange.Account);
            var limits = new SaveLimitChecker(_report, accounts, user) { IsGuarded = _owner.Guard is not null };
            limits.CheckServices(_operations);
            if (user.IsRoot)
                tree.ThrowIfOthersCanSwapChanges();
            limits.CheckFiles(files);
            limits.CheckDirectories(tree.DirectoryChanges);
            return null;
        }
        catch (PreviewException error) when (!error.IsInaccessible)
        {
            return error;
        }
    }

    /// <summary>Repeats an operation for each path that the host found for its pattern. Backups are left out.</summary>
    private IEnumerable<HostOperation> ExpandMatches(HostOperation operation)
    {
        if (!operation.IsExpandedOnHost)
            return [operation];
        return ListMatches(operation.Target).Select(path => operation with
        {
            IsExpandedOnHost = false,
            Target = path,
            Name = "",
            Content = operation.Content is not { } content ? null
                : content with { Files = [.. content.Files.SelectMany(file => file == operation.Target ? [path] : ListMatches(file))] },
        });
    }

    private IEnumerable<string> ListMatches(string pattern) => _report.GetLines("match").Where(line => line[0] == pattern).Select(line => line[1]);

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
