using Cavra.Actors.Hosts.Operations;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Changes;
using Cavra.Actors.WorkerAgent.Channel;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.Execution.Commands;
using Cavra.Actors.WorkerAgent.Undo;

namespace Cavra.Actors.WorkerAgent.Hosts;

/// <summary>Shows what an undo would restore on one host. Only approvers see the keys and rules in a private file that controls access.</summary>
internal sealed class UndoPreviewer(CommandInvocation invocation, HostReport report)
{
    private readonly StepExecution _step = invocation.Step;
    private readonly StepCredentialFiles _credentials = new(invocation.Step.Planned!);

    internal async Task<StepExecutionResult> ShowAsync(StepExecutionResult result, CancellationToken cancellationToken)
    {
        var privateFiles = ListPrivateChanges().ToList();
        if (privateFiles.Count > 0 && !_step.IsPreview)
            result = result with { HasPrivateDiff = await TryStoreAsync(privateFiles, cancellationToken) };
        result = result with
        {
            HasOnlyPublicFiles = report.GetFiles("current").Values.All(file => file.Privacy == ContentPrivacy.Public),
            Findings = RestoreReportFormatter.ChangesNothing(report) ? UndoFindings.NothingToRestore : null,
        };
        var text = RestoreReportFormatter.FormatUndo(report, _step, [.. privateFiles.Select(file => file.Path)]);
        return await invocation.CompletePreviewAsync(result, text, FileChangeFormatter.HardLinkNotes, report.GetValue("token") ?? "");
    }

    private static bool CanShow(HostFile file) =>
        file.Kind != HostFileKind.File || (file.Content is { } content && content.AsSpan().IndexOf("PRIVATE KEY-----"u8) < 0);

    private IEnumerable<(string Path, HostFile Before, HostFile After)> ListPrivateChanges()
    {
        foreach (var (path, current, original) in RestoreReportFormatter.ListFiles(report))
        {
            if (current.Digest == original.Digest || !AccessFiles.Covers(new("write", path)) || _credentials.Contains(path))
                continue;
            var before = report.AddPrivateContent(current);
            var after = report.AddPrivateContent(original);
            var isPrivate = before.Content != current.Content || after.Content != original.Content;
            if (!isPrivate || !CanShow(before) || !CanShow(after))
                continue;
            // As in the diff of the change, the lines that stay are left out.
            var privacy = after.Content is { Length: > 0 } ? ContentPrivacy.Restricted : ContentPrivacy.Public;
            before = before with { IsReviewed = true, Privacy = privacy };
            yield return (path, before, after with { IsReviewed = true, Privacy = ContentPrivacy.Public });
        }
    }

    private async Task<bool> TryStoreAsync(List<(string Path, HostFile Before, HostFile After)> files, CancellationToken cancellationToken)
    {
        var host = invocation.Host!.Name;
        var page = new MatchPage(host, 0, [], []) { Diff = FileChangeFormatter.Format(files, [], _step.Redactor.MaskText) };
        var chunk = MatchPage.FirstDiffChunk + _step.Planned!.Hosts.TakeWhile(other => other.Name != host).Count();
        try
        {
            await _step.CopyChunks!.SaveChunkAsync(chunk, page.Serialize(), cancellationToken);
            return true;
        }
        catch (OrchestratorClientException error)
        {
            await invocation.WriteOutputAsync($"Warning: approvers cannot see the private diff, because the server cannot keep it: {error.Message}\n");
            return false;
        }
    }
}
