using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.AdHoc;

/// <summary>Tells approvers where the folder of a typed command comes from.</summary>
internal static class TypedFolderFormatter
{
    public static IEnumerable<NamedValue> ListNotices(CommandFolder folder)
    {
        var commit = folder.Commit is null ? "not from a Git commit" : $"at commit {folder.Commit}";
        var origin = folder.IsFromWrapper ? "the local files that the command names" : $"{folder.Name}, {commit}";
        yield return new("folder", $"{origin}, according to the requester's client");
        if (!folder.Uncommitted.IsEmpty)
            yield return new("uncommitted", string.Join('\n', folder.Uncommitted));
        if (!folder.Omitted.IsEmpty)
            yield return new("not sent", string.Join('\n', folder.Omitted));
        if (folder.Size > InputFile.MaxBytes)
            yield return new("scripts", $"not shown, because the folder is larger than {InputFile.MaxBytes >> 20} MiB");
    }
}
