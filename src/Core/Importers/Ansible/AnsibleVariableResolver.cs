using System.Text.RegularExpressions;
using Cavra.Actors.Importers.Inventories;
using Cavra.Actors.Runbooks.Reading;

namespace Cavra.Actors.Importers.Ansible;

/// <summary>Converts playbook variables to runbook inputs with defaults, and secret variables to credentials.</summary>
internal sealed class AnsibleVariableResolver(RunbookDraft draft)
{
    private static readonly HashSet<string> MagicVariables = new(StringComparer.Ordinal)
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

    private readonly Dictionary<string, ScriptReference> _references = new(StringComparer.Ordinal);

    /// <summary>The source line of the text whose references are being resolved.</summary>
    internal int CurrentLine { get; set; } = 1;

    /// <summary>Whether the text being resolved is a command line or shell script.</summary>
    internal bool IsForShell { get; set; }

    internal void DeclareVariables(RawMap variables)
    {
        foreach (var variable in variables.Fields) DeclareVariable(variable);
    }

    /// <summary>Declares a <c>vars_prompt</c> entry as an input, or as a secret if the prompt is private.</summary>
    internal void DeclarePrompt(RawMap prompt)
    {
        var name = prompt.GetText("name") ?? "answer";
        if (prompt.GetText("encrypt") is { } hash)
            draft.ReportMissing(prompt.Line, $"{name}: encrypt: {hash}", "Cavra does not hash the value, so hash it before you save it as a credential");
        if (prompt["private"] is not RawScalar { IsTruthy: false })
            _references.TryAdd(name, SecretReferenceFactory.CreateAndReport(name, prompt.Line, draft));
        else if (AddInputIfNew(name, prompt.Line) is { } input)
            (input.Default, input.IsRequired, input.Description) = (prompt.GetText("default"), prompt.GetText("default") is null,
                prompt.GetText("prompt"));
    }

    /// <summary>Records a <c>register</c> variable as unresolvable, because a task's result exists only while the playbook runs.</summary>
    internal void RegisterTaskResult(string name) =>
        _references[name] = new UnknownReference(
            $"{{{{ {name} }}}}, the result of a task",
            "set 'id' and 'outputs' on that step, then use {{steps.ID.NAME}}"
        );

    internal ScriptReference ResolveReference(Match match) =>
        GetOrAddReference(match) is var reference && reference is InputReference input && !IsForShell ? input with { IsLiteral = true } : reference;

    /// <summary>Returns the input for a variable used as a host pattern, creating it if needed, and sets its type to <c>hosts</c>.</summary>
    internal DraftInput? GetOrAddHostsInput(string name, string? defaultValue, int line)
    {
        var input = draft.Inputs.Find(i => i.Name == DraftInput.SanitizeName(name)) ?? AddInputIfNew(name, line);
        if (input is null) return null;
        input.Default ??= defaultValue;
        input.IsRequired = input.Default is null;
        if (input.Type != "hosts" && input.Default is { } hosts) input.Default = AnsibleHostPatternConverter.ToSelector(hosts) ?? hosts;
        (input.Type, input.Pattern) = ("hosts", null);
        return input;
    }

    /// <summary>Matches any Jinja expression or statement.</summary>
    internal static BoundedRegex JinjaTemplateRegex => field ??= new(
        @"\{\{.*?\}\}|\{%.*?%\}", RegexOptions.ExplicitCapture | RegexOptions.Singleline, limitMs: 30_000);

    /// <summary>Matches a bare variable reference, optionally with a constant <c>default</c> filter.</summary>
    internal static BoundedRegex SimpleReferenceRegex => field ??= new(
        """\A\{\{\s*(?<name>[A-Za-z_]\w*)\s*(\|\s*default\(\s*('(?<default>[^'\\]*)'|"(?<default>[^"\\]*)"|(?<default>\d+))\s*\)\s*)?\}\}\z""",
        RegexOptions.ExplicitCapture, limitMs: 30_000);

    private ScriptReference GetOrAddReference(Match match)
    {
        if (SimpleReferenceRegex.Match(match.Value) is not { Success: true } simple)
            return new UnknownReference(match.Value, "use a literal value, or compute it in the command");
        var name = simple.Groups["name"].Value;
        if (_references.TryGetValue(name, out var known))
            return known;
        if (MagicVariables.Contains(name) || name.StartsWith("ansible_", StringComparison.Ordinal))
            return new UnknownReference(match.Value, "read the value on the host, for example with $(hostname)");
        if (SecretFieldDetector.IsLikelySecret(name, "")) return _references[name] = SecretReferenceFactory.CreateAndReport(name, CurrentLine, draft);
        var hasDefault = simple.Groups["default"].Success;
        var input = AddInputIfNew(name, CurrentLine);
        if (input is null) return _references[name];
        (input.IsRequired, input.Default) = (!hasDefault, hasDefault ? simple.Groups["default"].Value : null);
        if (!hasDefault)
            draft.ReportMissing(
                CurrentLine,
                $"the value of {name}, which this file does not set",
                "the variable is now a required input; if the value differs between hosts, add a step for each value"
            );
        return _references[name];
    }

    private void DeclareVariable(RawField variable)
    {
        var value = variable.Value as RawScalar;
        if (SecretFieldDetector.IsLikelySecret(variable.Name, value?.Text ?? "") || value?.Tag.Contains("vault", StringComparison.Ordinal) == true)
        {
            _references.TryAdd(variable.Name, SecretReferenceFactory.CreateAndReport(variable.Name, variable.Line, draft));
            return;
        }

        if (value is null)
        {
            draft.ReportMissing(variable.Line,
                $"the variable {variable.Name}, which has multiple values", "declare an input for each value that the steps need");
            _references[variable.Name] = new UnknownReference($"{{{{ {variable.Name} }}}}, which has multiple values",
                "replace the variable with literal values");
            return;
        }

        if (value.Text.Contains("{{", StringComparison.Ordinal))
        {
            draft.ReportMissing(
                variable.Line,
                $"the value of {variable.Name}, which depends on other variables",
                "the variable is now a required input; set its default, or put the value directly in the steps"
            );
            if (AddInputIfNew(variable.Name, variable.Line) is { } newInput)
                newInput.IsRequired = true;
            return;
        }

        if (AddInputIfNew(variable.Name, variable.Line) is { } input) input.Default = value.Text;
        else if (draft.Inputs.Find(i => i.Name == DraftInput.SanitizeName(variable.Name)) is { } existing && existing.Default != value.Text)
            draft.ReportMissing(variable.Line, $"a conflicting value for the variable {variable.Name}",
                "an input can have only one value in a runbook, so rename one of the variables");
    }

    private DraftInput? AddInputIfNew(string name, int line)
    {
        var input = new DraftInput(line, DraftInput.SanitizeName(name));
        if (!_references.TryAdd(name, new InputReference(input)) || draft.Inputs.Exists(i => i.Name == input.Name)) return null;
        draft.Inputs.Add(input);
        return input;
    }
}
