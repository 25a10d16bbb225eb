using Cavra.Actors.Application.Registries;
using Cavra.Actors.Hosts.FileEdits;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Redaction;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Investigations;

/// <summary>Rejects ad hoc shell commands that would write masked output back in place of the secret.</summary>
internal static class CommandMaskValidator
{
    private const string AllowMarker = "# cavra:allow-mask";

    public static Refusal? CheckForMasks(AdHocCommand request, RedactionRules rules)
    {
        foreach (var (index, command) in request.GetAllCommands().Index().Where(entry => entry.Item.Database is null))
        {
            var prefix = index == 0 ? "" : $"then[{index - 1}].";
            var refusal = CheckField(prefix + "command", command.Text, rules) ?? CheckField(prefix + "rollback", command.Rollback, rules);
            if (refusal is not null) return refusal;
        }

        return null;
    }

    public static Refusal? CheckInput(string command, string input, RedactionRules rules)
    {
        if (command.Contains(AllowMarker, StringComparison.Ordinal) || input.Contains(AllowMarker, StringComparison.Ordinal))
            return null;
        // A private key is masked as a whole.
        var masked = input.Trim() == "***" ? 1 : MaskFinder.FindMaskedLine(input, rules);
        return masked is { } line && WrittenValueAnalyzer.MayWrite(command) ? Refuse("stdin", line) : null;
    }

    private static Refusal? CheckField(string field, string? text, RedactionRules rules)
    {
        if (text is null || text.Contains(AllowMarker, StringComparison.Ordinal) || FileEditCommand.Parse(text) is not null)
            return null;
        if (MaskFinder.FindMaskedLine(text, rules) is not { } line || !WrittenValueAnalyzer.MayWrite(text))
            return null;
        return Refuse(field, line);
    }

    private static Refusal Refuse(string field, int line) => FieldRefusalFactory.Create(
        field,
        $"line {line} has the mask *** in place of a secret, and writing it would destroy the real value. "
            + $"Edit the file on the host, for example with sed -i. If you mean three asterisks, add the comment '{AllowMarker}' to the command");
}
