using Cavra.Actors.Application.Validation;
using Cavra.Actors.Hosts.Copying;
using Cavra.Actors.Identity;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Runbooks.Databases.Dumps;
using Cavra.Actors.Runbooks.Databases.Engines;
using Cavra.Actors.Runbooks.Databases.Imports;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Application.Copying;

/// <summary>The rules for the <c>upload</c> and <c>download</c> fields of a command.</summary>
public static class FileCopyRules
{
    /// <summary>Returns the command with its transfer, if it has one.</summary>
    public static AdHocCommand AddCopy(AdHocCommand command, FileCopy? upload, FileCopy? download, FieldErrors errors)
    {
        if ((upload ?? download) is not { } copy)
            return command;
        if (upload is { Path: FileCopy.ImportPath, Pod: null } && download is null && command is { Database: not null, Hosts.IsEmpty: true })
            return AddImport(command, upload, errors);
        if (upload is null && copy is { Path: InputFile.StepFolderPath, Pod: null } && command.Target is not null)
            return command with { Copy = copy with { IsOutput = true } };

        var field = upload is null ? "download" : "upload";
        if (download is { Path: FileCopy.OutputPath, Pod: null } && command is { Text.Length: > 0, Database: null })
            copy = copy with { IsOutput = true };
        else if (download is { Path: FileCopy.OutputPath, Pod: null } && command is { Database: not null, Hosts.IsEmpty: true })
            (command, copy) = AddExport(command, copy, errors);
        if (upload is not null && download is not null)
            errors.Fail(field, "cannot be combined with a command, a database, a cluster or another transfer");
        else if (copy.Export is null)
            CheckTarget(command, copy, field, errors);
        if (command.Rollback is not (null or AutomaticRollback.Keyword))
            errors.Fail("rollback", $"cannot be a command with '{field}'");
        if (download is not null && command is not { Rollback: null, NoRollback: null })
            errors.Fail(field, "changes nothing, so it takes neither 'rollback' nor 'no_rollback'");
        if (download is not null && (command.Hosts.Length > 1 || command.Hosts.Any(host => host.AsSpan().ContainsAny("=*?, "))))
            errors.Fail("hosts", "must be one host name with 'download'");
        return FileCopyCommand.AddCopy(command, copy);
    }

    public static void CheckCombination(AdHocCommand command, bool hasBlock, FieldErrors errors)
    {
        var copies = command.GetAllCommands().Select(item => item.Copy).OfType<FileCopy>().ToList();
        if (hasBlock && copies.Count > 0)
            errors.Fail("block", "cannot be combined with 'upload' or 'download'");
        if (!command.Then.IsEmpty && copies.Exists(copy => copy is { Upload: null, NeedsCluster: false, IsOutput: false }))
            errors.Fail("then", "cannot be combined with 'download'");
        else if (copies.Count(copy => copy.Upload is null) > 1)
            errors.Fail("then", "can have only one 'download'");
        var uploads = copies.Select(copy => copy.Upload).OfType<UploadedFile>().Distinct();
        if (uploads.CountBy(file => file.Id, StringComparer.Ordinal).Any(group => group.Value > 1))
            errors.Fail("then", "must not describe different files with the same upload ID");
    }

    /// <summary>Refuses a transfer that the caller may not perform.</summary>
    public static Refusal? CheckCaller(AdHocCommand command, Actor actor)
    {
        var saved = command.GetAllCommands().FirstOrDefault(item => item.Copy is { IsOutput: true, IsFolder: false });
        if (actor.Source == SessionSource.Person || saved is null)
            return null;
        if (saved is { Hosts.IsEmpty: true, Target: null })
            return Refusal.Create(ApiError.Forbidden, "Only a person can save the values of a Secret.");
        return actor.Source == SessionSource.Agent
            ? Refusal.Create(ApiError.Forbidden, "An AI agent cannot download a command's output, because it is not masked.")
            : null;
    }

    private static AdHocCommand AddImport(AdHocCommand command, FileCopy upload, FieldErrors errors)
    {
        if (command.Secrets is not null)
            errors.Fail("secrets", "cannot be combined with 'upload'");
        var marked = DumpCommand.IsDump(command.Text) ? null : SqlImport.Mark(command.Text);
        if (marked is null)
            errors.Fail("command", "must have exactly one COPY TABLE FROM STDIN with 'upload'");
        return FileCopyCommand.AddCopy(command with { Text = marked ?? command.Text }, upload with { IsImport = true });
    }

    /// <summary>Replaces the last statement with its query, so that policy and the checks apply as to any read.</summary>
    private static (AdHocCommand Command, FileCopy Copy) AddExport(AdHocCommand command, FileCopy copy, FieldErrors errors)
    {
        if (command.Secrets is not null)
            errors.Fail("secrets", "cannot be combined with 'download'");
        if (DumpCommand.IsDump(command.Text))
            return (command, copy with { Export = command.Text });
        if (SqlScript.SplitText(command.Text, SqlEngines.Default) is not [.. var settings, var last] || SqlExport.Parse(last) is not { } export)
        {
            errors.Fail("command", "must end in COPY TABLE TO STDOUT or COPY (QUERY) TO STDOUT with 'download'");
            return (command, copy with { Export = "" });
        }

        var text = settings.IsEmpty ? export.Query : SqlScript.JoinTexts([.. settings, export.Query]);
        return (command with { Text = text }, copy with { Export = last });
    }

    private static void CheckTarget(AdHocCommand command, FileCopy copy, string field, FieldErrors errors)
    {
        if (copy.IsOutput)
            return;
        if (!copy.NeedsCluster)
        {
            if (command.Text.Length > 0 || command.ListNamedTargets().Any())
                errors.Fail(field, "cannot be combined with a command, a database, a cluster or another transfer");
            if (command.Hosts.IsEmpty)
                errors.Fail("hosts", $"is required with '{field}'");
            return;
        }

        var hasOthers = command is not { Hosts.IsEmpty: true, Database: null, Target: null, Rollback: null };
        if (hasOthers || command.Text.Length > 0)
            errors.Fail(field, "cannot be combined with hosts, a database, a rollback or another command in a cluster");
    }
}
