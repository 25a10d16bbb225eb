using Cavra.Actors.Hosts.Operations;
using Cavra.Actors.Hosts.Paths;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Hosts.Copying;

/// <summary>Describes a transfer as the <c>cp</c> or <c>cat</c> with the same effect, so that policy, previews and undo apply as usual.</summary>
public static class FileCopyCommand
{
    private const string DefaultTimeout = "1h";

    /// <summary>Returns null unless the path is absolute and can name only one file, whatever links it passes.</summary>
    public static string? NormalizePath(string path) => HostPaths.Normalize(path) is { Length: > 1 } plain && !path.EndsWith('/') ? plain : null;

    /// <summary>Completes a request. An upload gets an automatic rollback, unless it declines one or its path rules that out.</summary>
    public static AdHocCommand AddCopy(AdHocCommand command, FileCopy copy)
    {
        command = command with { Copy = copy, Text = ShellQuoting.FormatCommand(ListArguments(copy)), Timeout = command.Timeout ?? DefaultTimeout };
        if (copy.Upload is null || command is not { Rollback: null, NoRollback: null })
            return command;
        return AccessFiles.IsProtectedDespiteGuard(copy.Path)
            ? command with { NoRollback = $"the file {HostPaths.ProtectedReason}" }
            : command with { Rollback = AdHocCommand.AutoRollback, IsRollbackDefault = true };
    }

    internal static string FormatTitle(FileCopy copy) => copy.Upload is { } file ? $"upload {file.Name} to {copy.Path}" : $"download {copy.Path}";

    /// <summary>Returns the field that approvals and evidence show.</summary>
    internal static NamedValue Describe(FileCopy copy) => copy.Upload is { } file
        ? new("upload", FormattableString.Invariant($"{file.Name}, {file.Size} bytes, mode {file.Mode} if new, SHA-256 {file.Sha256}"))
        : new("download", "an exact copy for the requester only, in which secrets are not masked");

    internal static ImmutableArray<string> FormatForDigest(FileCopy copy) => copy.Upload is { } file
        ? [copy.Path, file.Id, file.Name, file.Size.ToString(CultureInfo.InvariantCulture), file.Sha256, file.Mode]
        : [copy.Path];

    internal static ImmutableArray<string> ListArguments(FileCopy copy) =>
        copy.Upload is { } file ? ["cp", "-T", file.SourcePath, copy.Path] : ["cat", copy.Path];
}
