using System.Text.RegularExpressions;
using Cavra.Actors.Runbooks.StepConnectors.Ansible;

namespace Cavra.Actors.Importers.Awx;

/// <summary>The command of a playbook's step while it is made: options, variables and secrets.</summary>
internal sealed partial class AwxPlaybook(RunbookDraft draft)
{
    private readonly List<string> _options = [];
    private readonly List<string> _variables = [];
    private readonly List<SecretReference> _credentials = [];

    internal IReadOnlyList<string> Words => [.. _options, .. _variables];

    internal IReadOnlyList<SecretReference> Credentials => _credentials;

    /// <summary>Adds the playbook, or an option with its value.</summary>
    internal void Add(params ReadOnlySpan<string> words) => _options.AddRange(words);

    /// <summary>Sets a variable to a text of the file.</summary>
    internal void Text(string name, string text)
    {
        var plain = $"{name}={text}";
        if (Name().IsMatch(name) && PlaybookCall.WrittenProblem(plain) is null) Variable(plain);
        else Json(name, AwxVariables.Quoted(text));
    }

    /// <summary>Sets a variable to a value that is JSON.</summary>
    internal void Json(string name, string json) => Variable($"{{{AwxVariables.Quoted(name)}: {json}}}");

    /// <summary>Sets a variable to what the operator gives: a text, a number, or a list.</summary>
    internal void Input(string name, DraftInput input)
    {
        var value = $"{{{{inputs.{input.Name}}}}}";
        if (input.Type is "integer" or "number" or "list") Json(name, value);
        else if (Name().IsMatch(name)) Variable($"{name}={value}");
        else Json(name, $"\"{value}\"");
    }

    /// <summary>
    /// Sets a variable to a secret. Its credential is a file of variables, where the value has a line of its own, so that it is masked.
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

    /// <summary>Opens encrypted files of the playbook.</summary>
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

    /// <summary>The credential for a secret variable.</summary>
    internal static string CredentialOf(string name) => "cred-" + ImportedRunbook.IdOf(name)["rb-".Length..];

    [GeneratedRegex(@"\A[A-Za-z_][A-Za-z0-9_]*\z", RegexOptions.None, matchTimeoutMilliseconds: 1000)]
    private static partial Regex Name();
}
