using System.Text.RegularExpressions;
using Cavra.Actors.Hosts.Terminals;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Reading;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Pages;

/// <summary>
/// Resolves the values in a Markdown runbook's commands. A placeholder in angle brackets comes from an input, or from a question asked
/// before the first step that needs it. A <c>$NAME</c> variable comes from an earlier block.
/// </summary>
/// <param name="runbook">The runbook fields from the front matter.</param>
internal sealed class MarkdownValueResolver(RawMap runbook)
{
    // Variables that every shell provides.
    private static readonly HashSet<string> BuiltInShellVariables =
        new(StringComparer.Ordinal) { "HOME", "PATH", "PWD", "OLDPWD", "USER", "LOGNAME", "LANG", "TERM", "SHELL", "IFS", "PS1", "PPID",
            "RANDOM", "HOSTNAME", "UID", "EUID", "SECONDS", "LINENO", "PIPESTATUS", "REPLY", "OPTARG", "OPTIND", "OSTYPE", "BASH_REMATCH",
            "BASH_SOURCE", "BASH_VERSION", "ZSH_NAME", "ZSH_VERSION" };

    private readonly HashSet<string> _inputs =
        [.. ((runbook["inputs"] as RawList)?.Items ?? []).OfType<RawMap>().Select(i => new RawMapReader(i).GetString("name")).OfType<string>()];

    /// <summary>Inputs that the runbook needs but does not declare.</summary>
    private readonly List<RawNode> _inferredInputs = [];

    /// <summary>Returns the declared inputs, plus those inferred for values that must be known before the run starts.</summary>
    public RawList? GetInputs(SourcePosition mark) =>
        _inferredInputs.Count == 0
            ? runbook["inputs"] as RawList
            : RawNodeFactory.CreateList(mark, [.. (runbook["inputs"] as RawList)?.Items ?? [], .. _inferredInputs]);

    /// <summary>
    /// Declares an input for each placeholder in a step field. These fields determine a step's targets, which are locked and approved
    /// before the run starts.
    /// </summary>
    public void DeclareInputsForField(RawField field)
    {
        var texts = field.Value is RawList list ? list.Items.OfType<RawScalar>().Select(i => i.Text) : [(field.Value as RawScalar)?.Text ?? ""];
        foreach (var name in texts.SelectMany(MarkdownPlaceholderParser.FindBracketed).Select(p => p.Name))
        {
            if (_inputs.Add(name))
                _inferredInputs.Add(RawNodeFactory.CreateMap(
                    field.Mark,
                    ("name", RawNodeFactory.CreateString(field.Mark, name)),
                    ("type", field.Name == "hosts" ? RawNodeFactory.CreateString(field.Mark, "hosts") : null),
                    ("required", RawNodeFactory.CreateTrue(field.Mark))));
        }
    }

    public void DeclareInput(string name, RawNode declaration)
    {
        _inputs.Add(name);
        _inferredInputs.Add(declaration);
    }

    /// <summary>Forgets the variables of earlier blocks, because they belong to another entry point and do not run.</summary>
    public void ForgetVariables() => _variables.Clear();

    /// <summary>For each placeholder name, the step that prompts for it and the condition under which that step runs.</summary>
    private readonly Dictionary<string, (string Step, string When)> _promptedValues = new(StringComparer.Ordinal);

    /// <summary>The names of the variables that earlier blocks set.</summary>
    private readonly HashSet<string> _variables = new(StringComparer.Ordinal);
    private int _questionCount;

    /// <summary>Returns the placeholder names that are not inputs and have not yet been prompted for under this condition.</summary>
    public IReadOnlyList<string> FindUnresolvedPlaceholders(IEnumerable<string> texts, string when) =>
    [
        .. texts.SelectMany(MarkdownPlaceholderParser.FindBracketed).Select(p => p.Name).Distinct(StringComparer.Ordinal)
            .Where(n => !_inputs.Contains(n)
                && !(_promptedValues.TryGetValue(n, out var known) && when.StartsWith(known.When, StringComparison.Ordinal))),
    ];

    /// <summary>Creates a manual step that prompts for the given values.</summary>
    public RawMap CreatePromptStep(SourcePosition mark, IReadOnlyList<string> names, string when)
    {
        var id = string.Create(CultureInfo.InvariantCulture, $"values{++_questionCount}");
        foreach (var name in names)
            _promptedValues[name] = (id, when);
        var nameList = string.Join(", ", names.Select(n => $"`{n}`"));
        return RawNodeFactory.CreateMap(
            mark,
            ("name", RawNodeFactory.CreateString(mark, $"Values for the next step: {string.Join(", ", names)}")),
            ("id", RawNodeFactory.CreateString(mark, id)),
            ("ask", RawNodeFactory.CreateString(mark, $"The next step needs {nameList}.")),
            ("outputs", RawNodeFactory.CreateList(mark, names.Select(
                n => RawNodeFactory.CreateMap(mark, ("name", RawNodeFactory.CreateString(mark, n)), ("required", RawNodeFactory.CreateTrue(mark)))))),
            ("when", when.Length == 0 ? null : RawNodeFactory.CreateString(mark, when)));
    }

    /// <summary>Replaces each placeholder with a template for an input or a prompted value.</summary>
    public string ConvertPlaceholders(string text) => MarkdownPlaceholderParser.Replace(text, name =>
        _promptedValues.TryGetValue(name, out var known) && !_inputs.Contains(name)
            ? $"{{{{steps.{known.Step}.{name}}}}}"
            : $"{{{{inputs.{name}}}}}");

    public string ConvertScript(string script) => ConvertPlaceholders(MarkdownPlaceholderParser.RewriteBackquotes(script));

    /// <summary>Returns the variables that credentials set for a block. The block's own credentials replace those of the runbook.</summary>
    public static IEnumerable<string> GetCredentialVariables(RawMap? runbook, MarkdownCommandBlock? block) =>
        (((block?.Fields.FirstOrDefault(f => f.Name == "credentials")?.Value ?? runbook?["credentials"]) as RawList)?.Items ?? [])
            .Select(StepFieldSchemas.ReadCredential).SelectMany(c => new[] { c?.Env, c?.PathEnv }).OfType<string>();

    /// <summary>Returns the names of the variables that a script may assign, with <see cref="ShellVariable.Any"/> if it can set others.</summary>
    public static IReadOnlyList<string> GetAssignedVariables(string script)
    {
        var block = ShellBlock.Analyze(new() { Argv = ["#!/bin/bash\n" + MarkdownPlaceholderParser.Replace(script, name => name)], Shell = true });
        return block.AssignsUnknownNames ? [.. block.Assigned.Keys, ShellVariable.Any] : [.. block.Assigned.Keys];
    }

    /// <summary>Returns the script with a plain word for each placeholder and inherited variable, as the planner predicts them.</summary>
    public static string InsertSampleValues(string script)
    {
        script = MarkdownPlaceholderParser.Replace(script, name => name);
        var block = ShellBlock.Analyze(new() { Argv = ["#!/bin/bash\n" + script], Shell = true });
        var inherited = block.Expanded.Where(name => !block.Assigned.ContainsKey(name) && !ShellVariableRules.IsMachineSetting(name));
        return script.StartsWith("#!", StringComparison.Ordinal) ? script : string.Concat(inherited.Select(name => $"{name}=value\n")) + script;
    }

    /// <summary>Returns the first variable that the script reads but that neither it nor an earlier block sets, or null.</summary>
    public string? FindUnsetVariable(string script) => FindUnsetVariable(script, _variables);

    /// <summary>
    /// Returns the first variable that the script reads but does not set and that is not in <paramref name="knownVariables"/>, or null.
    /// </summary>
    public static string? FindUnsetVariable(string script, IReadOnlyCollection<string> knownVariables)
    {
        var known = knownVariables.Concat(GetAssignedVariables(script)).Concat(BuiltInShellVariables).ToHashSet(StringComparer.Ordinal);
        return known.Contains(ShellVariable.Any)
            ? null
            : GetReferencedVariables(script).FirstOrDefault(v => !known.Contains(v) && !IsAssignedInScript(script, v));
    }

    /// <summary>Records the variables that a block leaves for later blocks.</summary>
    public void RecordVariables(string script) => _variables.UnionWith(GetAssignedVariables(script));

    private static IEnumerable<string> GetReferencedVariables(string script) =>
        VariableReferenceRegex.Matches(script).Where(m => m.Groups["name"].Success).Select(m => m.Groups["name"].Value)
            .Distinct(StringComparer.Ordinal);

    public static bool IsAssignedInScript(string script, string name) => script.Contains(name, StringComparison.Ordinal) && Regex.IsMatch(
        script, $@"(^|[\s;(&|]){name}=|\b(read|for|export|local)\b[^\n;]*\b{name}\b", RegexOptions.Multiline | RegexOptions.NonBacktracking);

    // The first alternative skips single-quoted text, where the shell does not expand variables.
    private static BoundedRegex VariableReferenceRegex => field ??= new(
        @"'[^']*'|(?<!\\)\$\{?(?<name>[A-Z][A-Z0-9_]*)", RegexOptions.ExplicitCapture);
}
