using Cavra.Actors.Hosts.FileEdits;
using Cavra.Actors.Redaction;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Application.Investigations;

/// <summary>Rejects ad hoc commands that contain a secret. The error gives the position of the secret, never its value.</summary>
public static class CommandSecretValidator
{
    private const string RemediationHint = "Commands are stored and shown to other users. Store the secret as a credential "
        + "and use it in a runbook, or read it from a file on the host. "
        + "If the value is not a secret, end the line with '# gitleaks:allow'.";

    private const string SqlHint = "SQL is stored and shown to other users. Write :'pw' in place of the quoted password, "
        + "as in PASSWORD :'pw' or MD5(:'pw'). Then run `cavra sql` with `--secret pw` to type it without echo, or with `--secret-file pw=FILE`. "
        + "If the value is not a secret, end the line with '-- gitleaks:allow'.";

    /// <summary>Scans a command, its follow-up commands and their rollbacks for secrets. Returns null if none contains a secret.</summary>
    public static Refusal? CheckForSecrets(AdHocCommand request, RedactionRules rules)
    {
        foreach (var (index, command) in request.GetAllCommands().Index())
        {
            var prefix = index == 0 ? "" : $"then[{index - 1}].";
            var hint = command.Database is null ? RemediationHint : SqlHint;
            var refusal = CheckFieldForSecret(prefix + "command", BlankReferences(command.Text, command), rules, hint)
                ?? CheckFieldForSecret(prefix + "cwd", command.Cwd, rules, hint)
                ?? CheckFieldForSecret(prefix + "rollback", BlankReferences(command.Rollback, command), rules, hint);
            if (refusal is not null) return refusal;
        }

        return null;
    }

    /// <summary>The name in <c>PASSWORD :'pw'</c> would look like a password. The columns stay as they are.</summary>
    private static string? BlankReferences(string? text, AdHocCommand command)
    {
        foreach (var name in command.Secrets?.Names ?? [])
            text = text?.Replace($":'{name}'", $" '{new string('*', name.Length)}'", StringComparison.Ordinal);
        return text;
    }

    private static Refusal? CheckFieldForSecret(string field, string? text, RedactionRules rules, string hint)
    {
        // FileEditReader checks the lines of an edit.
        if (text is null || FileEditCommand.Parse(text) is not null || CommandSecretFinding.FindFirstSecret(text, rules) is not { } secret)
            return null;
        var problem = $"contains a secret at line {secret.Line}, column {secret.Column} (redaction rule '{secret.Rule}')";
        return Refusal.Create(ApiError.SecretInCommand, $"{field} {problem}. {hint}") with
        {
            Errors = ImmutableSortedDictionary<string, ImmutableArray<string>>.Empty.Add(field, [problem]),
        };
    }
}
