using System.Text.RegularExpressions;
using Cavra.Actors.Runbooks.StepConnectors.Ansible;

namespace Cavra.Actors.Importers.Awx;

/// <summary>Builds the command of a playbook step from options, variables and secrets.</summary>
internal sealed partial class AwxPlaybookCommandBuilder(RunbookDraft draft)
{
    private readonly List<string> _options = [];
    private readonly List<string> _variables = [];
    private readonly List<SecretReference> _credentials = [];

    internal IReadOnlyList<string> Arguments => [.. _options, .. _variables];

    internal IReadOnlyList<SecretReference> Credentials => _credentials;

    /// <summary>Adds the playbook path, or an option and its value.</summary>
    internal void AddArguments(params ReadOnlySpan<string> arguments) => _options.AddRange(arguments);

    /// <summary>Sets a variable to a literal string from the export.</summary>
    internal void SetStringVariable(string name, string text)
    {
        var assignment = $"{name}={text}";
        if (VariableNameRegex().IsMatch(name) && PlaybookCommandLine.CheckForMultipleAssignments(assignment) is null) AddExtraVar(assignment);
        else SetJsonVariable(name, AwxVariableParser.ToJsonString(text));
    }

    internal void SetJsonVariable(string name, string json) => AddExtraVar($"{{{AwxVariableParser.ToJsonString(name)}: {json}}}");

    /// <summary>Sets a variable to the value of a runbook input: a string, a number or a list.</summary>
    internal void SetInputVariable(string name, DraftInput input)
    {
        var value = $"{{{{inputs.{input.Name}}}}}";
        if (input.Type is "integer" or "number" or "list") SetJsonVariable(name, value);
        else if (VariableNameRegex().IsMatch(name)) AddExtraVar($"{name}={value}");
        else SetJsonVariable(name, $"\"{value}\"");
    }

    /// <summary>
    /// Sets a variable from a credential. The credential is a variables file with the value on its own line, so that the value is redacted
    /// in output.
    /// </summary>
    internal void SetSecretVariable(string name, int line)
    {
        var credential = GetCredentialName(name);
        if (_credentials.Exists(c => c.Credential == credential)) return;
        _credentials.Add(new(credential, ""));
        AddExtraVar($"@/run/cavra/credentials/{credential}");
        var printfCommand = $"printf '{(VariableNameRegex().IsMatch(name) ? name : "NAME")}: |-\\n  %s\\n' \"$SECRET\"";
        draft.ReportMissing(line, $"the secret {name}", $"save it with: {printfCommand} | cavra credential put {credential} --scope ENVIRONMENT");
    }

    /// <summary>Adds the credential with the Ansible Vault password that decrypts the playbook's encrypted files.</summary>
    internal void AddVaultPassword(string name, int line)
    {
        var credential = GetCredentialName(name);
        if (_credentials.Exists(c => c.Credential == credential)) return;
        _credentials.Add(new(credential, ""));
        AddArguments("--vault-password-file", $"/run/cavra/credentials/{credential}");
        draft.ReportMissing(line, $"the Ansible Vault password in the credential {name}",
            $"save it with: cavra credential put {credential} --scope ENVIRONMENT");
    }

    private void AddExtraVar(string text) => _variables.AddRange(["-e", text]);

    /// <summary>Returns the name of the credential that stores a secret variable.</summary>
    internal static string GetCredentialName(string name) => "cred-" + ImportedRunbook.CreateIdFromTitle(name)["rb-".Length..];

    [GeneratedRegex(@"\A[A-Za-z_][A-Za-z0-9_]*\z", RegexOptions.None, Timeout.Infinite)]
    private static partial Regex VariableNameRegex();
}
