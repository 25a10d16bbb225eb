using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.Application.Registries;
using Cavra.Actors.Hosts.Commands;
using Cavra.Actors.Hosts.FileEdits;
using Cavra.Actors.Redaction;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Investigations;

/// <summary>Reads and checks the fields <c>open</c> and <c>edit</c>, which take the place of an ad hoc command's text.</summary>
internal static class FileEditReader
{
    private const int MaxVersionLength = 64;

    /// <summary>Returns the command with the text and rollback of its edit, or unchanged if it has none.</summary>
    public static AdHocCommand ReadInto(AdHocCommand command, JsonBody body)
    {
        var open = body.ReadObject(
            "open", "A text file to read for 'edit', instead of a command. The output is a line of fields, followed by the masked content", ReadOpen);
        var change = body.ReadObject("edit", "A patch for a file that 'open' has read, instead of a command. It gets a rollback by default", ReadEdit);
        if ((open ?? change?.Edit) is not { } edit)
            return command;
        var problem = edit.FindProblem();
        if (command.Text.Length > 0 || (open is not null && change is not null))
            problem = "specify only one of 'command', 'open' and 'edit'";
        command = command with { Text = edit.Format() };
        if (problem is null)
            return FileEditEffects.AddRollback(command, edit, change?.Undo == "patch");
        body.Fail(edit.Action.ToWireName(), problem);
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

    private static FileEditCommand ReadOpen(JsonBody body) => new(
        FileEditAction.Open,
        body.OneOf<EditedKind>("kind", "What the path names (default: file). systemd reloads after a unit has changed") ?? EditedKind.File,
        body.ReadString("path", "The path of the file, or the user of the crontab", FileEditCommand.MaxPathLength) ?? "");

    private static Change ReadEdit(JsonBody body) => new(
        ReadOpen(body) with
        {
            Action = FileEditAction.Edit,
            Version = body.ReadName("version", "The version that 'open' reported, or 'new'. No other version is changed", MaxVersionLength, required: true) ?? "",
            Patch = body.ReadString("patch", "The hunks of a unified diff, with <cavra-hidden-N> in place of the Nth mask", AdHocCommand.MaxTextLength, required: true) ?? "",
            IsLatin1 = body.ReadChoice("encoding", "The encoding that 'open' reported (default: utf8)", "utf8", "latin1") == "latin1",
            Source = body.ReadName("source", "The vendor's unit that 'open' reported, if any", FileEditCommand.MaxPathLength),
        },
        body.ReadChoice("undo", "The rollback that 'open' reported: a saved copy (default), or the reversed patch", "copy", "patch"));

    private sealed record Change(FileEditCommand Edit, string? Undo);
}
