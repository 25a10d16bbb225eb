using Cavra.Actors.Hosts.Diffs;
using Cavra.Actors.WorkerAgent.Changes;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.Execution.Commands;
using Cavra.Actors.WorkerAgent.Execution.Folders;
using Cavra.Actors.WorkerAgent.Undo;

namespace Cavra.Actors.WorkerAgent.Tests.Changes;

/// <summary>A kind of change that shares nothing with Kubernetes: edits to one file in the work folder.</summary>
internal sealed class WorkFileChangeHandler(StepCommandRunner commands, int? ownerId) : IChangeHandler
{
    internal const string FileName = "settings";

    /// <summary>The preview that the last change was applied with.</summary>
    internal IChangePreview? ApprovedPreview { get; private set; }

    public bool CanHandle(StepExecution step) => true;

    public async Task<StepExecutionResult> PreviewAsync(CommandInvocation invocation, CancellationToken cancellationToken)
    {
        using var scratch = new ScratchDirectory();
        var copy = invocation.Step with { WorkFolder = WorkFolderCopier.TryCopy(invocation.Step, scratch, ownerId)! };
        var dryRun = invocation with { Step = copy, ReplaceOutput = (_, _) => FormatPreview(invocation.Step, copy) };
        return await commands.RunAsync(dryRun, cancellationToken) with { Preview = new FilePreview() };
    }

    public async Task<StepExecutionResult> ApplyAsync(CommandInvocation invocation, CancellationToken cancellationToken)
    {
        var step = invocation.Step;
        ApprovedPreview = step.ApprovedPreview;
        if (step.SavedObjects is not { } saved)
            return await commands.RunAsync(invocation, cancellationToken);
        var change = new FileChange(GetPath(step), File.ReadAllText(GetPath(step)), null);
        var position = await saved.AddAsync(change, cancellationToken);
        var result = await commands.RunAsync(invocation, cancellationToken);
        await saved.ReplaceAsync(position, change with { After = File.ReadAllText(change.Path) }, cancellationToken);
        return result;
    }

    public Task<StepExecutionResult> RestoreAsync(CommandInvocation invocation, CancellationToken cancellationToken) =>
        AutomaticRollbackRunner.RunAsync(invocation, new FileRestorer(), TimeProvider.System, cancellationToken);

    internal static string GetPath(StepExecution step) => Path.Combine(step.WorkFolder, FileName);

    private static string FormatDifference(string before, string after) =>
        string.Concat(SequenceDiff.FindDifferences(before.Split('\n'), after.Split('\n')).Select(line => $"{line.Sign} {line.Entry}\n"));

    private static string FormatPreview(StepExecution step, StepExecution copy)
    {
        var report = new ChangeReport(["update"]);
        var difference = FormatDifference(File.ReadAllText(GetPath(step)), File.ReadAllText(GetPath(copy)));
        report.TryAdd(new(FileName, 0, "update", $"update {FileName}", difference), isAnotherObject: false).ShouldBeTrue();
        report.MaskDetails(step.Redactor.MaskText);
        return report.Format();
    }

    private sealed class FilePreview : IChangePreview
    {
        public IEnumerable<string> FormatEquivalentTexts() => [];
    }

    private sealed record FileChange(string Path, string Before, string? After) : ISavedChange
    {
        public byte[] Serialize() => JsonSerializer.SerializeToUtf8Bytes(this);
    }

    private sealed class FileRestorer : IChangeRestorer<FileChange>
    {
        public string ObjectsName => "files";

        public FileChange Deserialize(byte[] content) => JsonSerializer.Deserialize<FileChange>(content)!;

        public Task<RestoreResult> RestoreAsync(ImmutableArray<FileChange> changes, string? acceptedConflict, CancellationToken cancellationToken)
        {
            var current = File.ReadAllText(changes[0].Path);
            var conflict = current == changes[0].After ? "" : FormatDifference(current, changes[^1].Before);
            if (conflict.Length > 0 && conflict != acceptedConflict)
                return Task.FromResult(new RestoreResult(false, $"{FileName} has changed", conflict));
            File.WriteAllText(changes[0].Path, changes[^1].Before);
            return Task.FromResult(new RestoreResult(true, $"restored {FileName}"));
        }
    }
}
