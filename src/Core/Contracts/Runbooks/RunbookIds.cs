using System.Diagnostics.CodeAnalysis;

namespace Cavra.Actors.Runbooks;

/// <summary>Runbook IDs are stored with the prefix <c>rb-</c>, which users can omit.</summary>
public static class RunbookIds
{
    public const string Prefix = "rb-";

    public const int MaxLength = 128;

    /// <summary>The ID under which a document without an ID is checked. Such a document is never stored.</summary>
    public const string Unnamed = Prefix + "unnamed";

    /// <summary>Adds the prefix if it is missing. Text that cannot start an ID is unchanged, so that errors quote it as typed.</summary>
    [return: NotNullIfNotNull(nameof(id))]
    public static string? Normalize(string? id) =>
        id is [var first, ..] && char.IsAsciiLetterOrDigit(first) && !id.StartsWith(Prefix, StringComparison.Ordinal) ? Prefix + id : id;

    /// <summary>Returns the ID of a runbook file that declares none, or null if the file's name has no ASCII letter or digit.</summary>
    public static string? FromFilePath(string path)
    {
        // Every AI agent skill has this file name, so its directory names the runbook.
        var name = Path.GetFileName(path) == "SKILL.md" ? Path.GetFileName(Path.GetDirectoryName(path)) : Path.GetFileNameWithoutExtension(path);
        var spaced = string.Concat((name ?? "").Select(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '_' ? c : ' '));
        var id = string.Join('-', spaced.Split(' ', StringSplitOptions.RemoveEmptyEntries)).TrimStart('.', '_', '-');
        return id.Length == 0 ? null : Normalize(id);
    }
}
