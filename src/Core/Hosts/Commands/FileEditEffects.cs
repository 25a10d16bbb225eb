using Cavra.Actors.Hosts.FileEdits;
using Cavra.Actors.Hosts.Operations;
using Cavra.Actors.Hosts.Paths;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Hosts.Commands;

/// <summary>Describes a <see cref="FileEditCommand"/> to policy and to automatic rollbacks.</summary>
public static class FileEditEffects
{
    /// <summary>Gives an edit the best rollback that it can have, unless its author has chosen one.</summary>
    /// <param name="prefersPatch">Whether the host would refuse to save a copy of the file.</param>
    public static AdHocCommand AddRollback(AdHocCommand command, FileEditCommand edit, bool prefersPatch)
    {
        if (edit.Action != FileEditAction.Edit || (command.Rollback ?? command.NoRollback) is not null)
            return command;
        if (AccessFiles.IsProtectedDespiteGuard(GetWrittenPath(edit)))
            return command with { NoRollback = $"the file {HostPaths.ProtectedReason}" };
        if (prefersPatch && AccessFiles.NeedsGuard(new("write", edit.Path)))
            return command with { NoRollback = "the file controls logins, and the lockout guard lacks systemd, root or a safe copy on this host" };
        if (edit.Kind != EditedKind.Crontab && !prefersPatch)
            return command with { Rollback = AdHocCommand.AutoRollback, IsRollbackDefault = true };
        return edit.Reverse() is { } revert
            ? command with { Rollback = revert.Format(), IsRollbackDefault = true }
            : command with { NoRollback = "the edit removes a secret, and no copy can be saved" };
    }

    /// <summary>Returns the command that the allow list must allow. Its entries for <c>cp</c> can name the writable paths.</summary>
    internal static StepCommand ToPolicyCommand(FileEditCommand edit) => new()
    {
        Argv = edit switch
        {
            { Action: not FileEditAction.Open } => ["cp", edit.Source ?? "/dev/stdin", GetWrittenPath(edit)],
            { Kind: not EditedKind.Crontab } => ["cat", edit.Path],
            { Path: "" } => ["crontab", "-l"],
            _ => ["crontab", "-l", "-u", edit.Path],
        },
    };

    /// <summary>Returns the other commands whose rules apply to an edit: the usual ways to write its file, and the programs that it runs.</summary>
    internal static StepCommand? GetEquivalentScript(StepCommand command)
    {
        if (command.Edit is not { Action: not FileEditAction.Open } edit)
            return null;
        var path = ShellQuoting.QuoteAlways(GetWrittenPath(edit));
        var program = edit.Kind switch
        {
            EditedKind.Crontab => $"crontab -u {edit.Path} -e",
            EditedKind.Unit => $"systemctl edit {ShellQuoting.QuoteAlways(GetUnitName(edit.Path))}; systemctl daemon-reload",
            _ => "",
        };
        return new() { Argv = [$"tee {path} >{path}\n{program}"], Shell = true };
    }

    internal static HostCommandEffects Analyze(FileEditCommand edit, string? account)
    {
        const string CrontabProblem = "it changes a crontab";
        if (edit.Action == FileEditAction.Open)
            return new([], null, null);
        if (edit.Kind == EditedKind.Crontab)
            return new([], CrontabProblem, CrontabProblem);
        List<HostOperation> operations = [new(HostOperationKind.Write, edit.Path) { Edit = edit }];
        if (edit.Version == FileEditCommand.NewVersion)
            operations.Insert(0, new(HostOperationKind.MakeDirectory, HostPaths.GetParent(edit.Path)) { Switches = "p" });
        if (edit.Kind == EditedKind.Unit)
            operations.Add(new(HostOperationKind.Service, "systemd") { Name = "daemon-reload" });
        return new([.. operations.Select(operation => operation with { Account = account })], null, null);
    }

    private static string GetWrittenPath(FileEditCommand edit) =>
        edit.Kind == EditedKind.Crontab ? $"/var/spool/cron/crontabs/{edit.Path}" : edit.Path;

    private static string GetUnitName(string path) => Path.GetFileName(path.Split(".d/")[0]);
}
