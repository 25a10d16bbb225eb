using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;
using Cavra.Actors.WorkerAgent.Changes;
using Cavra.Actors.WorkerAgent.Channel;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.Execution.Commands;
using Cavra.Actors.WorkerAgent.Hosts.Preview;

namespace Cavra.Actors.WorkerAgent.Hosts.Inspections;

/// <summary>Shows an inspection's diff to those who may see it, and computes the digest to which the approval binds the command.</summary>
/// <param name="change">The inspected step.</param>
internal sealed class DiffReporter(CommandInvocation invocation, PlannedStep change)
{
    private const string PrivateText = "Not everyone can read these files, so only approvers see the diff.\n";

    private readonly StepExecution _step = invocation.Step;
    private readonly string _host = invocation.Host!.Name;

    private int ChunkNumber => MatchPage.FirstDiffChunk + change.Hosts.TakeWhile(host => host.Name != _host).Count();

    internal async Task<StepExecutionResult> ReportAsync(StepExecutionResult result, InspectedDiff diff, CancellationToken cancellationToken)
    {
        var doubt = DiffDoubt.Find(invocation, change.Inspection!.IsBinding);
        if (doubt is not null)
        {
            await invocation.WriteOutputAsync(doubt);
            diff = diff with { IsEstimate = true };
        }
        // The digest is public, so a salt keeps it from confirming a guess.
        var salt = "";
        try
        {
            salt = _step.IsPreview ? await LoadSaltAsync(cancellationToken) : await StoreIfPrivateAsync(diff, cancellationToken);
        }
        catch (OrchestratorClientException error)
        {
            diff = new(null, new($"the server cannot keep a private diff: {error.Message}"), IsPrivate: false);
        }

        var shown = await invocation.WriteOutputAsync(diff.IsPrivate ? PrivateText : diff.Text);
        var compared = _step.Redactor.MaskText(diff.ComparedText);
        return invocation.AddDigest(result, compared, FileChangeFormatter.HardLinkNotes, diff.Preview?.Fingerprint + salt) with
        {
            Preview = diff.Preview,
            HasPreviewGap = doubt is not null || diff.HasGap,
            HasPrivateDiff = diff.IsPrivate,
            StdoutTail = shown[^Math.Min(shown.Length, SandboxStepExecutor.ResultTailCharacters)..],
        };
    }

    private async Task<string> StoreIfPrivateAsync(InspectedDiff diff, CancellationToken cancellationToken)
    {
        if (!diff.IsPrivate)
            return "";
        var page = new MatchPage(_host, 0, [], []) { Diff = _step.Redactor.MaskText(diff.Text), Salt = ConnectorCallFactory.CreateNonce() };
        await _step.CopyChunks!.SaveChunkAsync(ChunkNumber, page.Serialize(), cancellationToken);
        return page.Salt;
    }

    private async Task<string> LoadSaltAsync(CancellationToken cancellationToken)
    {
        if (_step.ChangeScope is not { PrivateDiffHosts: { IsDefault: false } hosts } || !hosts.Contains(_host))
            return "";
        var storing = change.Preview is { } preview ? _step.EarlierSteps.First(step => step.StepId == preview.PreviewStepId) : change;
        try
        {
            return MatchPage.Deserialize(await _step.CopyChunks!.ForStep(storing.Number).LoadChunkAsync(ChunkNumber, cancellationToken))?.Salt ?? "";
        }
        catch (OrchestratorClientException error) when (error.Code == ApiError.NoResult && !change.Inspection!.Scripts.IsDefault)
        {
            // Only a script was private.
            return "";
        }
    }
}
