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
        if (copy.IsOutput)
            return command with { Copy = copy };
        if (copy.Export is not null || copy.IsImport)
            return command with { Copy = copy, Timeout = command.Timeout ?? DefaultTimeout };

        command = command with { Copy = copy, Text = ShellQuoting.FormatCommand(ListArguments(copy)), Timeout = command.Timeout ?? DefaultTimeout };
        if (copy.Upload is null || command is not { Rollback: null, NoRollback: null })
            return command;
        if (copy.Pod is not null)
            return command with { NoRollback = "Cavra does not save the files of a container" };

        return AccessFiles.IsProtectedDespiteGuard(copy.Path)
            ? command with { NoRollback = $"the file {HostPaths.ProtectedReason}" }
            : command with { Rollback = AdHocCommand.AutoRollback, IsRollbackDefault = true };
    }

    /// <summary>Returns the call that enters the pod of a transfer, up to its <c>--</c>.</summary>
    public static ImmutableArray<string> ListExecArguments(FileCopy copy) =>
        copy.Container is { } container ? ["kubectl", "exec", copy.Pod!, "-c", container] : ["kubectl", "exec", copy.Pod!];

    internal static string FormatTitle(FileCopy copy, string command)
    {
        if (copy.IsFolder)
            return command;
        if (copy.Export is not null)
            return $"export: {command.ReplaceLineEndings(" ")}";
        if (copy.IsImport)
            return $"import {copy.Upload!.Name}: {command.Trim().ReplaceLineEndings(" ↵ ")}";
        if (copy.IsOutput)
            return $"save to the requester's file: {command}";

        var place = copy.Pod is null ? copy.Path : $"{copy.Pod}:{copy.Path}";
        return copy.Upload is { } file ? $"upload {file.Name} to {place}" : $"download {place}";
    }

    /// <summary>Returns the field that approvals and evidence show.</summary>
    internal static NamedValue Describe(FileCopy copy)
    {
        if (copy.IsFolder)
            return new("download", "only the requester gets the files that the command creates, in which secrets are not masked");
        if (copy.IsOutput)
            return new("download", "the requester saves the output to a local file, with its secrets unmasked");
        if (copy.Export is { } statement)
            return new("download", $"only the requester gets all rows, unmasked, from: {statement}");
        if (copy.Upload is not { } file)
            return new("download", "an exact copy for the requester only, in which secrets are not masked");

        if (copy.IsImport)
            return new("import", FormattableString.Invariant($"{file.Name}, {file.Size} bytes, SHA-256 {file.Sha256}"));

        var mode = copy.Pod is null ? $"mode {file.Mode} if new" : $"mode {file.Mode}";
        return new("upload", FormattableString.Invariant($"{file.Name}, {file.Size} bytes, {mode}, SHA-256 {file.Sha256}"));
    }

    internal static ImmutableArray<string> FormatForDigest(FileCopy copy)
    {
        ImmutableArray<string> values = copy.Upload is { } file
            ? [copy.Path, file.Id, file.Name, file.Size.ToString(CultureInfo.InvariantCulture), file.Sha256, file.Mode]
            : [copy.Path];
        if (copy.RefusedPaths is { } refused)
            values = [.. values, "refuses", refused];
        if (copy.Export is { } statement)
            return [.. values, "export", statement];
        if (!copy.NeedsCluster && !copy.IsOutput)
            return values;

        var kind = copy.IsOutput ? "output" : "pod";
        return [.. values, kind, copy.Pod ?? "", copy.Container ?? ""];
    }

    internal static ImmutableArray<string> ListArguments(FileCopy copy)
    {
        if (copy.Pod is null)
            return copy.Upload is null ? ["cat", copy.Path] : ["cp", "-T", copy.Upload.SourcePath, copy.Path];

        var path = copy.Path.StartsWith('-') ? "./" + copy.Path : copy.Path;
        ImmutableArray<string> inner = copy.Upload is { } file ? ["cp", file.SourcePath, path] : ["cat", path];
        return [.. ListExecArguments(copy), "--", .. inner];
    }
}
