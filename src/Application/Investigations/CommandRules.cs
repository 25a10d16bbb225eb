using Cavra.Actors.Application.Copying;
using Cavra.Actors.Application.Validation;
using Cavra.Actors.Hosts.FileEdits;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.AdHoc;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;

namespace Cavra.Actors.Application.Investigations;

/// <summary>The rules for which fields of an ad hoc command can be combined.</summary>
public static class CommandRules
{
    /// <summary>Only SQL can be long. A text that is refused is dropped, so that nothing analyzes it.</summary>
    public static AdHocCommand LimitLength(AdHocCommand command, FieldErrors errors)
    {
        const int Limit = AdHocCommand.MaxTextLength;
        if (command is { Database: not null } or { Text.Length: <= Limit, Rollback: null or { Length: <= Limit } })
            return command;

        errors.Fail(command.Text.Length > Limit ? "command" : "rollback", $"must have at most {Limit} characters");
        return command with { Text = "true", Rollback = null };
    }

    /// <summary>Checks the fields that a file transfer would otherwise change first.</summary>
    public static void CheckBeforeCopy(AdHocCommand command, FieldErrors errors)
    {
        if (command is { Cwd: not null, Hosts.IsEmpty: true }) errors.Fail("cwd", "requires 'hosts'");
        if (command is { Rollback: not null, NoRollback: not null }) errors.Fail("no_rollback", "cannot be combined with a rollback");
        if (command is { Secrets: not null, Database: null }) errors.Fail("secrets", "requires 'database'");
    }

    /// <summary>Checks a command's default namespace, files and folder.</summary>
    public static void CheckAttachments(AdHocCommand command, FieldErrors errors)
    {
        if (command is not { DefaultNamespace: null, Files: null } && command is not { Hosts.IsEmpty: true, Database: null, Text: not "" })
            errors.Fail(command.Files is null ? "default_namespace" : "files", "is only for a command in a cluster");
        if (command is { Copy.IsFolder: true } and not { Folder: not null, Rollback: null })
            errors.Fail("download", "needs 'folder' for this path, and cannot be combined with 'rollback'");
        if (command is { Folder.UploadId: not null, Rollback: not (null or AutomaticRollback.Keyword) })
            errors.Fail("rollback", "cannot be a command with 'folder.id', because the upload can expire before the rollback runs");
        var isPlain = command is { Text: not "", Database: null, Cwd: null, Shell: null, Copy: null or { IsFolder: true }, Files: null };
        if (command.Folder is not null && !isPlain)
            errors.Fail("folder", "needs 'command', and cannot be combined with 'database', 'cwd', 'shell', 'files' or a copy");
    }

    /// <summary>Returns the command with its standard input.</summary>
    public static AdHocCommand AddInput(AdHocCommand command, PipedInput input, bool hasBlock, FieldErrors errors)
    {
        var isPlain = command is { Text: not "", Database: null, Shell: null, Then.IsEmpty: true, Copy: null or { IsOutput: true } };
        if (!isPlain || hasBlock || FileEditCommand.Parse(command.Text) is not null)
            errors.Fail("stdin", "needs 'command', and cannot be combined with 'database', 'shell', 'block', 'then', an edit or a copy");
        else if (command.Text.StartsWith("#!", StringComparison.Ordinal))
            errors.Fail("stdin", "cannot be combined with a script that starts with #!");
        else
            command = PipedInputCommand.AddInput(command, input);
        return command;
    }

    /// <summary>Checks a request's first command, with its follow-up commands, against the request's other fields.</summary>
    public static void CheckRequest(AdHocCommand command, bool hasRunbook, bool hasBlock, bool hasWindow, FieldErrors errors)
    {
        if (command.Then.Length >= AdHocCommand.MaxCommandsPerSession)
            errors.Fail("then", $"must have at most {AdHocCommand.MaxCommandsPerSession - 1} items");
        if (string.IsNullOrWhiteSpace(command.Text) != hasRunbook)
            errors.Fail("command", "is required unless 'runbook_id' is set; specify only one of the two");
        if (hasRunbook) CheckRunbook(command, errors);
        if (hasBlock) CheckBlock(command, hasRunbook, errors);
        if (command.RequiresProvenRead && (hasRunbook || hasBlock)) errors.Fail("read_only", "cannot be combined with 'runbook_id' or 'block'");
        if (hasWindow && (hasBlock || hasRunbook || command is not { Shell: null, Copy: null }))
            errors.Fail("start_at", "is only for plain commands");
        if ((hasWindow || hasBlock) && command.GetAllCommands().Any(each => each.Secrets is not null))
            errors.Fail("secrets", "cannot be combined with 'start_at' or 'block'");
        FileCopyRules.CheckCombination(command, hasBlock, errors);
    }

    /// <summary>Marks the commands to run as ssh, kubectl or psql would run them.</summary>
    /// <param name="isTyped">Whether the request names neither a runbook nor a notebook's block.</param>
    public static AdHocCommand Wrap(AdHocCommand command, bool isTyped, FieldErrors errors)
    {
        if (!isTyped || command.PausesOnFailure || !command.GetAllCommands().All(IsPlain))
            errors.Fail("wrapped",
                "requires a target, and cannot be combined with 'runbook_id', 'block', 'shell', 'rollback' or 'pause_on_failure'");
        return MarkWrapped(command) with { Then = [.. command.Then.Select(MarkWrapped)] };
    }

    /// <summary>Hides the run of SQL or of wrapped commands from viewers.</summary>
    /// <param name="isTyped">Whether the request names neither a runbook nor a notebook's block.</param>
    public static AdHocCommand Hide(AdHocCommand command, bool isTyped, FieldErrors errors)
    {
        if (!isTyped || command is { IsWrapped: false, Database: null })
            errors.Fail("private", "requires 'wrapped' or 'database', and cannot be combined with 'runbook_id' or 'block'");
        return command with { IsPrivate = true, Then = [.. command.Then.Select(next => next with { IsPrivate = true })] };
    }

    private static AdHocCommand MarkWrapped(AdHocCommand command) =>
        command with { IsWrapped = true, Folder = command.Folder is { } folder ? folder with { IsFromWrapper = true } : null };

    private static void CheckRunbook(AdHocCommand command, FieldErrors errors)
    {
        if ((command.Cluster ?? command.Namespace) is not null)
            errors.Fail("cluster", "cannot be combined with 'runbook_id', because a runbook selects its own cluster and namespace");
        if (command is not { Database: null, MaxRows: null })
            errors.Fail("database", "cannot be combined with 'runbook_id', because a runbook selects its own database and limits");
        if (command.Target is not null)
            errors.Fail(TargetReference.Field, "cannot be combined with 'runbook_id', because a runbook selects its own targets");
    }

    private static void CheckBlock(AdHocCommand command, bool hasRunbook, FieldErrors errors)
    {
        if (hasRunbook || !command.Then.IsEmpty) errors.Fail("block", "cannot be combined with 'runbook_id' or 'then'");
        if (command.Folder is not null) errors.Fail("folder", "cannot be combined with 'block'");
        if (command.Shell is not null) errors.Fail("shell", "cannot be combined with 'block'");
    }

    private static bool IsPlain(AdHocCommand command) =>
        command is { Shell: null, HasTargets: true } && (command.Rollback is null || command.IsRollbackDefault);
}
