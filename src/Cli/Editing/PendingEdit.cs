using Cavra.Actors.Client.Models;
using Cavra.Actors.Hosts.FileEdits;
using Cavra.Actors.Redaction;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Editing;

/// <summary>An edit that has not run yet.</summary>
/// <param name="file">The opened file. Its writer is null only for the login user.</param>
internal sealed class PendingEdit(string host, EditTarget target, OpenedFile file, EditDraft draft)
{
    private OpenedFile _file = file;
    private FileEditCommand _edit = file.Edit;
    private string? _text;

    internal string Host => host;

    internal EditTarget Target => target;

    internal string Label => _edit.Label;

    internal string Path => _edit.Subject;

    internal string Diff => _edit.Patch;

    internal bool HasChanges => Diff.Length > 0;

    internal string DraftPath => draft.FilePath;

    /// <summary>Whether a host has refused an edit of the same run, so that the file must be read again.</summary>
    internal bool MayBeOutdated { get; set; }

    /// <summary>Compares later drafts with a newer version of the same file.</summary>
    internal void Rebase(OpenedFile current)
    {
        _file = current;
        MayBeOutdated = false;
    }

    /// <summary>Deletes the draft, unless someone has continued it since.</summary>
    internal void DiscardDraft()
    {
        if (draft.Read() == _text)
            draft.Delete();
    }

    /// <summary>Takes over the saved draft. Returns null, or why the server would refuse it, in which case the edit stays as it was.</summary>
    internal string? LoadDraft()
    {
        if (draft.Read() is not { } text)
            return "the draft is missing or is not UTF-8 text. Save it as UTF-8, and Cavra keeps the encoding on the host";
        var edit = _file.CreateEdit(text);
        if (edit.Patch.Length > 0 && (edit.FindProblem() ?? FindSecretProblem(edit)) is { } problem)
            return problem;
        _edit = edit;
        _text = text;
        return null;
    }

    internal CommandOfHandRequest ToRequest() => new()
    {
        Hosts = [host],
        Become = _file.Writer,
        Edit = new()
        {
            Kind = _edit.Kind.ToWireName(),
            Path = _edit.Path,
            Version = _edit.Version,
            Patch = _edit.Patch,
            Source = _edit.Source,
            Encoding = _edit.IsLatin1 ? "latin1" : null,
            Undo = _file.ShouldUndoWithPatch ? "patch" : null,
        },
    };

    internal CommandOfHandRequestThenItem ToFollowUp()
    {
        var item = new CommandOfHandRequestThenItem();
        ToRequest().CopyTo(item);
        return item;
    }

    private static string? FindSecretProblem(FileEditCommand edit) => FilePatch.Parse(edit.Patch)!.Hunks
        .Select(hunk => EditedSecrets.FindProblem(hunk.Lines, SecretPlaceholders.Pattern, RedactionRules.BuiltIn)?.Message)
        .FirstOrDefault(problem => problem is not null);
}
