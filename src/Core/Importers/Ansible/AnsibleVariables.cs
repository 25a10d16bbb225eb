using System.Text.RegularExpressions;
using Cavra.Actors.Importers.Inventories;
using Cavra.Actors.Runbooks.Reading;

namespace Cavra.Actors.Importers.Ansible;

/// <summary>Converts playbook variables to runbook inputs with defaults, and secret variables to credentials.</summary>
internal sealed partial class AnsibleVariables(RunbookDraft draft)
{
    private static readonly HashSet<string> Magic = new(StringComparer.Ordinal)
    {
        "item",
        "inventory_hostname",
        "inventory_hostname_short",
        "hostvars",
        "groups",
        "group_names",
        "play_hosts",
        "playbook_dir",
        "role_path",
        "omit",
        "inventory_dir",
    };

    private readonly Dictionary<string, ScriptReference> _known = new(StringComparer.Ordinal);

    /// <summary>The source line of the text whose references are being resolved.</summary>
    internal int Line { get; set; } = 1;

    /// <summary>Whether the text being resolved is a command line or shell script.</summary>
    internal bool IsForShell { get; set; }

    internal void Declare(RawMap variables)
    {
        foreach (var variable in variables.Fields) Declare(variable);
    }

    /// <summary>Declares a <c>vars_prompt</c> entry as an input, or as a secret if the prompt is private.</summary>
    internal void DeclarePrompt(RawMap prompt)
    {
        var name = prompt.Text("name") ?? "answer";
        if (prompt.Text("encrypt") is { } hash) draft.Miss(prompt.Line, $"{name}: encrypt: {hash}", "save the encrypted value as the credential");
        if (prompt["private"] is not RawScalar { IsYes: false }) _known.TryAdd(name, Secrets.Reference(name, prompt.Line, draft));
        else if (Input(name, prompt.Line) is { } input)
            (input.Default, input.IsRequired, input.Description) = (prompt.Text("default"), prompt.Text("default") is null, prompt.Text("prompt"));
    }

    /// <summary>Records a <c>register</c> variable as unresolvable, because a task's result exists only while the playbook runs.</summary>
    internal void Register(string name) =>
        _known[name] = new UnknownReference(
            $"{{{{ {name} }}}}, the result of a task",
            "set 'id' and 'outputs' on that step, then use {{{{steps.ID.NAME}}}}"
        );

    internal ScriptReference Resolve(Match match) =>
        Find(match) is var found && found is InputReference input && !IsForShell ? input with { IsData = true } : found;

    /// <summary>Returns the input for a variable used as a host pattern, creating it if needed, and sets its type to <c>hosts</c>.</summary>
    internal DraftInput? HostsInput(string name, string? value, int line)
    {
        var input = draft.Inputs.Find(i => i.Name == DraftInput.NameOf(name)) ?? Input(name, line);
        if (input is null) return null;
        input.Default ??= value;
        input.IsRequired = input.Default is null;
        if (input.Type != "hosts" && input.Default is { } hosts) input.Default = AnsibleHosts.Selector(hosts) ?? hosts;
        (input.Type, input.Pattern) = ("hosts", null);
        return input;
    }

    /// <summary>Matches any Jinja expression or statement.</summary>
    [GeneratedRegex(@"\{\{.*?\}\}|\{%.*?%\}", RegexOptions.ExplicitCapture | RegexOptions.Singleline, matchTimeoutMilliseconds: 30_000)]
    internal static partial Regex References();

    /// <summary>Matches a bare variable reference, optionally with a constant <c>default</c> filter.</summary>
    [GeneratedRegex(
        """\A\{\{\s*(?<name>[A-Za-z_]\w*)\s*(\|\s*default\(\s*('(?<default>[^'\\]*)'|"(?<default>[^"\\]*)"|(?<default>\d+))\s*\)\s*)?\}\}\z""",
        RegexOptions.ExplicitCapture,
        matchTimeoutMilliseconds: 30_000
    )]
    internal static partial Regex Simple();

    private ScriptReference Find(Match match)
    {
        if (Simple().Match(match.Value) is not { Success: true } simple)
            return new UnknownReference(match.Value, "use a literal value, or compute it in the command");
        var name = simple.Groups["name"].Value;
        if (_known.TryGetValue(name, out var known)) return known;
        if (Magic.Contains(name) || name.StartsWith("ansible_", StringComparison.Ordinal))
            return new UnknownReference(match.Value, "read the value on the host, for example with $(hostname)");
        if (SecretNames.IsLikely(name, "")) return _known[name] = Secrets.Reference(name, Line, draft);
        var hasDefault = simple.Groups["default"].Success;
        if (Input(name, Line) is not { } input) return _known[name];
        (input.IsRequired, input.Default) = (!hasDefault, hasDefault ? simple.Groups["default"].Value : null);
        if (!hasDefault)
            draft.Miss(
                Line,
                $"the value of {name}, which this file does not set",
                "the variable is now a required input; if the value differs between hosts, add a step for each value"
            );
        return _known[name];
    }

    private void Declare(RawField variable)
    {
        var value = variable.Value as RawScalar;
        if (SecretNames.IsLikely(variable.Name, value?.Text ?? "") || value?.Tag.Contains("vault", StringComparison.Ordinal) == true)
        {
            _known.TryAdd(variable.Name, Secrets.Reference(variable.Name, variable.Line, draft));
            return;
        }

        if (value is null)
        {
            draft.Miss(variable.Line,
                $"the variable {variable.Name}, which has multiple values", "declare an input for each value that the steps need");
            _known[variable.Name] = new UnknownReference($"{{{{ {variable.Name} }}}}, which has multiple values",
                "replace the variable with literal values");
            return;
        }

        if (value.Text.Contains("{{", StringComparison.Ordinal))
        {
            draft.Miss(
                variable.Line,
                $"the value of {variable.Name}, which depends on other variables",
                "the variable is now a required input; set its default, or put the value directly in the steps"
            );
            if (Input(variable.Name, variable.Line) is { } made)
                made.IsRequired = true;
            return;
        }

        if (Input(variable.Name, variable.Line) is { } input) input.Default = value.Text;
        else if (draft.Inputs.Find(i => i.Name == DraftInput.NameOf(variable.Name)) is { } first && first.Default != value.Text)
            draft.Miss(variable.Line, $"a conflicting value for the variable {variable.Name}",
                "an input has one value for the whole runbook, so rename one of the variables");
    }

    private DraftInput? Input(string name, int line)
    {
        var input = new DraftInput(line, DraftInput.NameOf(name));
        if (!_known.TryAdd(name, new InputReference(input)) || draft.Inputs.Exists(i => i.Name == input.Name)) return null;
        draft.Inputs.Add(input);
        return input;
    }
}
