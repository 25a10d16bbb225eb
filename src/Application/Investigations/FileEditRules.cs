using Cavra.Actors.Application.Registries;
using Cavra.Actors.Application.Validation;
using Cavra.Actors.Hosts.Commands;
using Cavra.Actors.Hosts.FileEdits;
using Cavra.Actors.Redaction;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Application.Investigations;

/// <summary>The rules for the fields <c>open</c> and <c>edit</c>, which take the place of an ad hoc command's text.</summary>
public static class FileEditRules
{
    /// <summary>Returns the command with the text and rollback of its edit, or unchanged if it has none.</summary>
    public static AdHocCommand AddEdit(AdHocCommand command, FileEditCommand? open, FileEditCommand? change, bool undoesWithPatch, FieldErrors errors)
    {
        if ((open ?? change) is not { } edit)
            return command;
        var problem = edit.FindProblem();
        if (command.Text.Length > 0 || (open is not null && change is not null))
            problem = "specify only one of 'command', 'open' and 'edit'";
        command = command with { Text = edit.Format() };
        if (problem is null)
            return FileEditEffects.AddRollback(command, edit, undoesWithPatch);
        errors.Fail(edit.Action.ToWireName(), problem);
        return command;
    }

    /// <summary>Checks the edits among a request's commands and rollbacks, including those that were sent in their text form.</summary>
    public static Refusal? Check(AdHocCommand request, RedactionRules rules)
    {
        foreach (var (index, command) in request.GetAllCommands().Index())
        {
            var prefix = index == 0 ? "" : $"then[{index - 1}].";
            foreach (var edit in new[] { command.Text, command.Rollback }.Select(FileEditCommand.Parse).OfType<FileEditCommand>())
            {
                if (command.Hosts is not [var host] || host.AsSpan().ContainsAny('=', '*'))
                    return FieldRefusalFactory.Create(prefix + "hosts", "must name one host, because an edit is bound to that host's version of the file");
                if (CheckSecrets(prefix + "edit", edit, rules) is { } refusal)
                    return refusal;
            }
        }

        return null;
    }

    private static Refusal? CheckSecrets(string field, FileEditCommand edit, RedactionRules rules)
    {
        foreach (var hunk in FilePatch.Parse(edit.Patch)?.Hunks ?? [])
        {
            if (EditedSecrets.FindProblem(hunk.Lines, SecretPlaceholders.Pattern, rules) is var (message, isNewSecret))
                return isNewSecret ? Refusal.Create(ApiError.SecretInCommand, $"{field}: {message}.") : FieldRefusalFactory.Create(field, message);
        }

        return null;
    }
}
