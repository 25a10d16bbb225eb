using System.Text.RegularExpressions;
using Cavra.Actors.Runbooks.StepConnectors.Ansible;

namespace Cavra.Actors.Importers.Awx;

/// <summary>Builds the command of a playbook step from options, variables and secrets.</summary>
internal sealed partial class AwxPlaybook(RunbookDraft draft)
{
    private readonly List<string> _options = [];
    private readonly List<string> _variables = [];
    private readonly List<SecretReference> _credentials = [];

    internal IReadOnlyList<string> Words => [.. _options, .. _variables];

    internal IReadOnlyList<SecretReference> Credentials => _credentials;

    /// <summary>Adds the playbook path, or an option and its value.</summary>
    internal void Add(params ReadOnlySpan<string> words) => _options.AddRange(words);

    /// <summary>Sets a variable to a literal string from the export.</summary>
    internal void Text(string name, string text)
    {
        var plain = $"{name}={text}";
        if (Name().IsMatch(name) && PlaybookCall.WrittenProblem(plain) is null) Variable(plain);
        else Json(name, AwxVariables.Quoted(text));
    }

    internal void Json(string name, string json) => Variable($"{{{AwxVariables.Quoted(name)}: {json}}}");

    /// <summary>Sets a variable to the value of a runbook input: a string, a number or a list.</summary>
    internal void Input(string name, DraftInput input)
    {
        var value = $"{{{{inputs.{input.Name}}}}}";
        if (input.Type is "integer" or "number" or "list") Json(name, value);
        else if (Name().IsMatch(name)) Variable($"{name}={value}");
        else Json(name, $"\"{value}\"");
    }

    /// <summary>
    /// Sets a variable from a credential. The credential is a variables file with the value on its own line, so that the value is redacted
    /// in output.
    /// </summary>
    internal void Secret(string name, int line)
    {
        var credential = CredentialOf(name);
        if (_credentials.Exists(c => c.Credential == credential)) return;
        _credentials.Add(new(credential, ""));
        Variable($"@/run/cavra/credentials/{credential}");
        var file = $"printf '{(Name().IsMatch(name) ? name : "NAME")}: |-\\n  %s\\n' \"$SECRET\"";
        draft.Miss(line, $"the secret {name}", $"save it with: {file} | cavra credential put {credential} --scope ENVIRONMENT");
    }

    /// <summary>Adds the credential with the Ansible Vault password that decrypts the playbook's encrypted files.</summary>
    internal void Vault(string name, int line)
    {
        var credential = CredentialOf(name);
        if (_credentials.Exists(c => c.Credential == credential)) return;
        _credentials.Add(new(credential, ""));
        Add("--vault-password-file", $"/run/cavra/credentials/{credential}");
        draft.Miss(line, $"the Ansible Vault password in the credential {name}",
            $"save it with: cavra credential put {credential} --scope ENVIRONMENT");
    }

    private void Variable(string text) => _variables.AddRange(["-e", text]);

    /// <summary>Returns the name of the credential that stores a secret variable.</summary>
    internal static string CredentialOf(string name) => "cred-" + ImportedRunbook.IdOf(name)["rb-".Length..];

    [GeneratedRegex(@"\A[A-Za-z_][A-Za-z0-9_]*\z", RegexOptions.None, matchTimeoutMilliseconds: 1000)]
    private static partial Regex Name();
}
