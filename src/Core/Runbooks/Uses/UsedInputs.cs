using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Schema;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Runbooks.StepData;

namespace Cavra.Actors.Runbooks.Uses;

/// <summary>
/// Binds the values of a <c>use</c> step to the inputs of the used runbook. Each value becomes a prefixed argument of the outer runbook and
/// is never substituted into command text.
/// </summary>
/// <param name="outer">The runbook that contains the <c>use</c> step.</param>
/// <param name="prefix">The prefix added to the names of the used runbook.</param>
/// <param name="report">Receives the step field and message of each problem.</param>
internal sealed class UsedInputs(Runbook outer, Runbook used, string prefix, ReportProblem report)
{
    private readonly Dictionary<string, string> _names = new(StringComparer.Ordinal);
    private readonly Dictionary<string, string> _constants = new(StringComparer.Ordinal);

    /// <summary>Maps the prefixed name of each argument that depends on a step output to the field that introduces the dependency.</summary>
    private readonly Dictionary<string, string> _decided = new(StringComparer.Ordinal);

    private readonly ILookup<string, InputType> _outer = outer.Inputs.ToLookup(i => i.Name, i => i.Type, StringComparer.Ordinal);

    /// <summary>The arguments that the <c>use</c> step needs, in dependency order.</summary>
    public List<InputDeclaration> Arguments { get; } = [];

    /// <summary>
    /// Returns an input's name in the outer runbook. A file input takes the name of the outer file input that it is bound to.
    /// </summary>
    public string NameOf(string input) => _names.GetValueOrDefault(input, prefix + input);

    /// <summary>Returns an input's value if it is already known and safe to substitute into non-executable text; otherwise null.</summary>
    public string? ConstantOf(string input) => _constants.GetValueOrDefault(input);

    public void Bind(StepUse use)
    {
        foreach (var given in use.Given.Where(g => used.Inputs.All(i => i.Name != g.Name)))
        {
            var near = NearMiss.Find(given.Name, used.Inputs.Select(i => i.Name));
            report($"with.{given.Name}", $"{used.RunbookId} has no input {given.Name}." + (near is null ? "" : $" Did you mean {near}?"));
        }

        foreach (var input in used.Inputs.Select(i => i with { Description = $"{i.Name} of {used.RunbookId}" }))
        {
            var given = use.Given.FirstOrDefault(g => g.Name == input.Name);
            if (given is null && input is { Required: true, Default: null })
                report("with." + input.Name, $"{used.RunbookId} needs the input {input.Name}.");
            else if (input.Type == InputType.File)
                BindFile(input, given);
            else if (given is null)
                Add(input, null, "with." + input.Name);
            else if (Fits(input, given))
                Add(input, Value(input, given.Texts.Select(InputTemplate.Normal)), "with." + input.Name);
        }

        var renamed = new UsedTexts(this, prefix);
        foreach (var argument in used.Arguments)
            Add(argument, argument.Value is null ? null : Value(argument, ArgumentValues.Written(argument).Select(renamed.Fill)), "with");
    }

    private void Add(InputDeclaration input, string? value, string field)
    {
        var argument = input with { Name = prefix + input.Name, Value = value };
        Arguments.Add(argument);
        var names = InputTemplate.Names(ArgumentValues.Written(argument)).ToList();
        if (names.Exists(StepTemplates.IsOfStep))
            _decided[argument.Name] = field;
        else if (names.Find(_decided.ContainsKey) is { } between)
            _decided[argument.Name] = _decided[between];
        if ((value ?? input.Default) is not { } known || names.Count > 0)
            return;
        if (value is not null && InputValues.Problem(input, value) is { } problem)
            report(field, $"{argument.Description} {problem}");
        // A value with braces could combine with adjacent text to form a template.
        if (input.Type != InputType.List && known.Length > 0 && known.AsSpan().IndexOfAny('{', '}') < 0)
            _constants[input.Name] = known;
    }

    private static string Value(InputDeclaration input, IEnumerable<string> texts) =>
        input.Type == InputType.List ? ListInputs.Write(texts) : texts.Single();

    /// <summary>
    /// Reports each input that determines a step's targets but depends on a step output. Targets must be known up front because they are
    /// displayed, locked and approved before the run starts.
    /// </summary>
    public void CheckReach(RunbookStep step)
    {
        (string Decides, IEnumerable<string> Texts)[] places =
        [
            ("the URL", AddressText.Hosts(step)),
            .. StepFields.WithInputs.Select(f => (f.Decides!, f.Get(step))),
        ];
        foreach (var (decides, texts) in _decided.Count == 0 ? [] : places)
        {
            if (InputTemplate.Names(texts).FirstOrDefault(n => _decided.ContainsKey(NameOf(n))) is { } input)
                report(
                    _decided[NameOf(input)],
                    $"The input {input} of {used.RunbookId} determines {decides} of its step {ShapeChecker.Shown(step.Name)}, which must be known "
                        + "before the run starts. Pass literal text or an input instead of a step output.",
                    "value_needed_before_start"
                );
        }
    }

    /// <summary>
    /// Reports a problem and returns false if the value is the wrong kind (single value, list or file) for the input. The content is
    /// validated later, once it is known.
    /// </summary>
    private bool Fits(InputDeclaration input, GivenInput given)
    {
        var field = "with." + given.Name;
        if (input.Type != InputType.List && given.IsList)
            report(field, $"{input.Name} of {used.RunbookId} takes one value, not a list.");
        else if (InputTemplate.Names(given.Texts).FirstOrDefault(n => _outer[n].Contains(InputType.File)) is { } file)
            report(field, $"{file} is a file, but {input.Name} of {used.RunbookId} does not accept a file.");
        else if (input.Type != InputType.List && InputTemplate.Names(given.Texts).FirstOrDefault(n => _outer[n].Contains(InputType.List)) is { } list)
            report(field, $"{list} is a list, but {input.Name} of {used.RunbookId} takes one value.");
        else
            return true;
        return false;
    }

    /// <summary>
    /// Binds a file input to a file input of the outer runbook, whose name the steps use to find the file. An omitted file becomes an empty
    /// string.
    /// </summary>
    private void BindFile(InputDeclaration input, GivenInput? given)
    {
        if (given is null)
            Add(input with { Type = InputType.String }, null, "with");
        else if (!given.IsList && InputTemplate.Parse(given.Texts[0]) is [TemplatePart.Input file] && _outer[file.Name].Contains(InputType.File))
            _names[input.Name] = file.Name;
        else
            report("with." + given.Name, $"{input.Name} of {used.RunbookId} requires a file. Pass a file input in the form {{{{inputs.NAME}}}}.");
    }
}
