using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Loading;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Grains.Runbooks;

/// <summary>
/// Prevents a file that is named like another file from replacing its runbook. An author who writes an ID chooses the runbook to replace, but
/// file names such as <c>restart.yaml</c> collide by accident.
/// </summary>
internal static class NamingFileRules
{
    private const string Advice = "Rename the file, or give it a runbook_id of its own.";

    /// <summary>Returns a refusal if an uploaded file would replace a runbook that came from elsewhere.</summary>
    public static Refusal? CheckUpload(PutRunbook command, RunbookDocument? current) =>
        command is { NamingFile: { } file, ShouldReplace: false } && current is not null && current.NamingFile != file
            ? Refusal.Create(ApiError.RunbookIdTaken,
                $"{DescribeCollision(file, current)} {Advice} If it is the same runbook, apply it once with --replace (in the API, replace=true).")
            : null;

    /// <summary>Returns the problem of a repository file that declares no ID and would replace a runbook that came from elsewhere.</summary>
    public static string? CheckSyncedFile(string source, string path, string digest, RunbookDocument? current) =>
        current is null || current.Digest == digest || current.Origin?.Source == source
            ? null
            : $"{DescribeCollision(path, current)} {Advice} If it is the same runbook, write its ID in the file.";

    /// <summary>Returns the naming file of a new version. An edit in the console does not take the runbook away from its file.</summary>
    public static string? SelectForNewVersion(PutRunbook command, RunbookDocument? current) => command.NamingFile
        ?? (current?.NamingFile is { } file && !DeclaresId(command) ? file : null);

    private static bool DeclaresId(PutRunbook command) =>
        RunbookLoader.ReadRunbookId(command.Text, RunbookLoader.GetFormatForContentType(command.ContentType)) is not null;

    private static string DescribeCollision(string file, RunbookDocument current) =>
        $"The name of {file} gives it the ID {current.RunbookId}, but {current.CreatedBy} already saved a runbook with that ID"
            + ((current.NamingFile ?? current.Origin?.Path) is { } other ? $" from {other}." : ".");
}
