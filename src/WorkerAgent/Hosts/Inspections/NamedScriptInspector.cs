using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Changes;
using Cavra.Actors.WorkerAgent.Channel;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.Execution.Commands;
using Cavra.Actors.WorkerAgent.Hosts.Preview;

namespace Cavra.Actors.WorkerAgent.Hosts.Inspections;

/// <summary>
/// Shows approvers the scripts that a typed command names, and holds the command to their digests. The digests are stored with the private
/// diffs, so that they cannot confirm a guess about a private file.
/// </summary>
/// <param name="change">The step that names the scripts.</param>
internal sealed class NamedScriptInspector(StepCommandRunner commands, CommandInvocation invocation, PlannedStep change)
{
    private readonly StepExecution _step = invocation.Step;
    private readonly string _host = invocation.Host!.Name;
    private readonly UnnumberedPreview _inspection = change.Inspection!;

    private int ChunkNumber => MatchPage.FirstScriptChunk + change.Hosts.TakeWhile(host => host.Name != _host).Count();

    /// <summary>Returns whether some text is only for approvers.</summary>
    internal async Task<bool> ShowAsync(CancellationToken cancellationToken)
    {
        var report = _inspection.Scripts.Any(script => script.IsRead) ? await ReadAsync(cancellationToken) : null;
        var reviews = _inspection.Scripts.Select(script => Review(script, report)).ToList();
        var page = new MatchPage(_host, 0, [], [])
        {
            Diff = _step.Redactor.MaskText(string.Concat(reviews.Select(review => review.PrivateText))),
            Scripts = [.. reviews.Where(review => review.Digest is not null).Select(review => new NamedValue(review.Path, review.Digest!))],
        };
        try
        {
            if (report is not null)
                await _step.CopyChunks!.SaveChunkAsync(ChunkNumber, page.Serialize(), cancellationToken);
        }
        catch (OrchestratorClientException error)
        {
            await invocation.WriteOutputAsync("Warning: the approval does not cover the content of the scripts.\n");
            throw new StepStartException(StepReason.SandboxError, $"the server cannot keep the digests of the scripts: {error.Message}");
        }

        await invocation.WriteOutputAsync(string.Concat(reviews.Select(review => review.Text)));
        return page.Diff.Length > 0;
    }

    /// <summary>Returns null if the scripts are the approved ones, or else the result for the host.</summary>
    internal async Task<StepExecutionResult?> CheckAsync(CancellationToken cancellationToken)
    {
        if (await LoadDigestsAsync(cancellationToken) is not { IsDefault: false } approved)
            return CreateRefusal("the approved digests of its scripts are unavailable");
        if (approved.IsEmpty)
            return null;
        var report = await ReadAsync(cancellationToken);
        if (report.HasFailed)
            return report.Result with { Outcome = StepOutcome.NotRun };
        var changed = approved.FirstOrDefault(script => FindFile(report, script.Name)?.File.Digest != script.Value);
        return changed is null ? null : CreateRefusal($"{changed.Name} has changed since approvers saw it");
    }

    private static (string Path, HostFile File)? FindFile(HostReport report, string name)
    {
        var path = report.GetLines("match").FirstOrDefault(line => line[0] == name)?[1];
        return path is not null && report.GetFiles("current").GetValueOrDefault(path) is { Kind: HostFileKind.File } file ? (path, file) : null;
    }

    private static string FormatUncovered(NamedScript script) =>
        $"Warning: the approval does not cover the content of {script.Path}, because {script.Doubt ?? "it is missing, too large or cannot be read"}";

    /// <summary>The margin keeps a script's lines from passing for Cavra's own.</summary>
    private static string Indent(string text) => string.Concat(text.TrimEnd('\n').Split('\n').Select(line => $"| {line}\n"));

    private ScriptReview Review(NamedScript script, HostReport? report)
    {
        if (!script.IsRead || report is not { HasFailed: false } || FindFile(report, script.Path) is not (var path, { Digest: { } digest } file))
            return new(script.Path, null, FormatUncovered(script) + ".\n");
        var use = script.IsSourced ? $"Sources {script.Path}" : $"Runs {script.Path}, which gets no keyboard input,";
        var review = script.Doubt is null
            ? new ScriptReview(script.Path, digest, $"{use} only if its content stays the same")
            : new ScriptReview(script.Path, null, FormatUncovered(script));
        var privacy = new DiffPrivacy(report, _inspection);
        if (!script.IsShown || privacy.IsSecret(path, file))
            return review.Append(". It can contain credentials, so it is not shown.\n");
        if (file.Content is not { Length: <= NamedScript.MaxShownBytes } content || !FileChangeFormatter.IsText(content))
            return review.Append(". It is too large to show, or is not text.\n");
        var text = Indent(_step.Redactor.MaskText(Encoding.UTF8.GetString(content)));
        if (script.IsSourced || privacy.IsHidden(path))
            return review.Append(". Only approvers see its content.\n") with { PrivateText = $"{script.Path}:\n{text}" };
        return review.Append($". It now contains (sha256 {digest[..12]}):\n{text}");
    }

    private Task<HostReport> ReadAsync(CancellationToken cancellationToken) =>
        new HostScriptClient(commands, invocation).InspectAsync(change, "scripts", cancellationToken);

    private async Task<ImmutableArray<NamedValue>> LoadDigestsAsync(CancellationToken cancellationToken)
    {
        var storing = change.Preview is { } preview ? _step.EarlierSteps.First(step => step.StepId == preview.PreviewStepId) : change;
        try
        {
            var content = await _step.CopyChunks!.ForStep(storing.Number).LoadChunkAsync(ChunkNumber, cancellationToken);
            return MatchPage.Deserialize(content)?.Scripts ?? default;
        }
        catch (OrchestratorClientException)
        {
            return default;
        }
    }

    private StepExecutionResult CreateRefusal(string cause) => StepExecutionResult.CreateNotRun(
        StepReason.DigestMismatch, _step.Redactor.MaskText($"not started, because {cause}. Submit the command again"));

    /// <param name="Digest">Null if the approval does not cover the content.</param>
    private sealed record ScriptReview(string Path, string? Digest, string Text)
    {
        public string PrivateText { get; init; } = "";

        public ScriptReview Append(string text) => this with { Text = Text + text };
    }
}
