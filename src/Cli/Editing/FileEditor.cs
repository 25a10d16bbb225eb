using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Runs.AdHoc;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Hosts.Diffs;
using Cavra.Actors.Hosts.FileEdits;

namespace Cavra.Actors.Cli.Editing;

/// <summary>Lets the user change a file on a host in a local editor.</summary>
internal sealed class FileEditor(string? ticket, string? environment)
{
    private readonly CommandSubmitter _submitter = new(ticket, environment);

    internal string? Reason { get; init; }

    internal string? NoRollback { get; init; }

    /// <summary>Whether to continue an earlier draft without asking.</summary>
    internal bool ShouldResume { get; init; }

    /// <summary>Opens the file and runs the editor. If the file has an edit in the queue, that one is changed and returned.</summary>
    internal async Task<PendingEdit> EditAsync(ApiCommandContext call, string host, EditTarget target, IEnumerable<PendingEdit> queued)
    {
        var editor = LocalEditor.Find(call.Context);
        var earlier = queued.Where(other => other.Host == host).ToList();
        var edit = earlier.Find(other => other.Target == target);
        if (edit is null or { MayBeOutdated: true })
        {
            var file = await new RemoteFileOpener(call, _submitter, Reason).OpenAsync(host, target);
            edit = earlier.Find(other => other.Label == file.Edit.Label) ?? new(host, target, file, await PrepareDraftAsync(call, host, file));
            if (edit.MayBeOutdated)
            {
                await PrepareDraftAsync(call, host, file);
                edit.Rebase(file);
            }
        }

        await RunEditorAsync(call, editor, edit);
        if (!edit.HasChanges)
            edit.DiscardDraft();
        return edit;
    }

    /// <summary>Edits the file, submits the change and waits for it. Returns the exit code.</summary>
    /// <param name="then">A command to run afterward under the same approval.</param>
    internal async Task<int> EditAndSubmitAsync(ApiCommandContext call, string host, EditTarget target, string? then = null)
    {
        var edit = await EditAsync(call, host, target, []);
        if (!edit.HasChanges)
        {
            call.Printer.PrintStatus($"{edit.Path} is unchanged, so nothing was submitted");
            return ExitCodes.Ok;
        }

        var request = edit.ToRequest();
        request.Reason = Reason;
        request.NoRollback ??= NoRollback;
        request.Diff = true;
        if (then is not null)
            request.Then = [new() { Command = then, Hosts = [host], NoRollback = NoRollback }];
        PrintDiff(call, $"{edit.Label} on {host} as {request.Become ?? "the login user"}", edit.Diff);
        var exitCode = ExitCodes.Failed;
        try
        {
            var run = await _submitter.StartAsync(call, request);
            exitCode = await DoCommand.WatchCommandAsync(call, run, null);
            return exitCode == FileEditScript.UnchangedExitCode ? ExitCodes.Failed : exitCode;
        }
        finally
        {
            if (exitCode == ExitCodes.Ok)
                edit.DiscardDraft();
            else
                call.Printer.PrintStatus(DescribeDraft(edit));
        }
    }

    private static string DescribeDraft(PendingEdit edit) => $"your edit is kept in {edit.DraftPath}, and is offered when you edit the file again";

    private static void PrintDiff(ApiCommandContext call, string heading, string diff)
    {
        call.Printer.PrintStatus(heading + ":");
        call.Context.Error.Write(TerminalTextEscaper.EscapeMultiline(diff));
    }

    private static async Task RunEditorAsync(ApiCommandContext call, string editor, PendingEdit edit)
    {
        while (true)
        {
            var exitCode = await LocalEditor.RunAsync(editor, edit.DraftPath, call.CancellationToken);
            if (exitCode != 0)
                throw new CliFailureException($"the editor '{editor}' exited with code {exitCode}, so nothing was submitted; {DescribeDraft(edit)}.");
            if (edit.LoadDraft() is not { } problem)
                return;
            call.Printer.PrintStatus($"{edit.Path}: {problem}.");
            if (!call.IsInteractive || !await ConfirmAsync(call, "Edit it again?"))
                throw CliFailureException.WithCode("edit_refused", $"nothing was submitted; {DescribeDraft(edit)}.");
        }
    }

    private static async Task<bool> ConfirmAsync(ApiCommandContext call, string question) =>
        await TerminalPrompt.AskAsync(call.Context, question + " [Y/n]", call.CancellationToken, _ => null) is not ['n' or 'N', ..];

    private async Task<EditDraft> PrepareDraftAsync(ApiCommandContext call, string host, OpenedFile file)
    {
        var draft = new EditDraft(call, host, file);
        if (file.Edit.Version == FileEditCommand.NewVersion)
            call.Printer.PrintStatus($"{file.Edit.Subject} does not exist on {host} yet");
        draft.Write(await OfferEarlierDraftAsync(call, draft, file) ?? file.Text);
        return draft;
    }

    /// <summary>A script never continues a draft unasked, because it would submit changes that nobody has looked at again.</summary>
    private async Task<string?> OfferEarlierDraftAsync(ApiCommandContext call, EditDraft draft, OpenedFile file)
    {
        if (draft.FindEarlier() is not var (original, text))
            return null;
        PrintDiff(call, $"you have an earlier edit of {file.Edit.Subject}", UnifiedDiff.FormatHunks(original, text, hasContext: false));
        var merged = FilePatch.Merge(original, text, file.Text);
        if (merged is not null && (ShouldResume || (call.IsInteractive && await ConfirmAsync(call, "Continue with it?"))))
            return merged;
        if (merged is null)
            call.Printer.PrintStatus("the file has since changed in the same place");
        if (merged is null && (ShouldResume || (call.IsInteractive && !await ConfirmAsync(call, "Start from the current file?"))))
            throw CliFailureException.WithCode("edit_refused", $"nothing was submitted; your edit is kept in {draft.FilePath}.");
        call.Printer.PrintStatus($"starting from the current file; the earlier edit is now in {draft.SetAside(call.Context.Time.GetLocalNow())}");
        return null;
    }
}
