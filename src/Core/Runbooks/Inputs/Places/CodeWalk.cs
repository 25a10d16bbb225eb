using System.Buffers;
using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.CommandAnalysis.Code;

namespace Cavra.Actors.Runbooks.Inputs.Places;

/// <summary>
/// Traces a command's templates through every interpreter that parses them, such as the remote shell of <c>ssh</c>, a nested shell, or SQL
/// inside that shell. Each interpreter adds its quoting rule to the template, or rejects the template if its value could run as code.
/// </summary>
/// <param name="places">The templates, indexed by their marker.</param>
/// <param name="flow">Tracks which script variables derive from inputs. Null for an argument vector.</param>
internal sealed class CodeWalk(IReadOnlyList<TemplatePlace> places, InputFlow? flow = null)
{
    // Tracks input-derived variables in the current script. A nested script gets its own tracker, seeded from this one.
    private InputFlow? _flow = flow;

    private static readonly SearchValues<char> Positions = SearchValues.Create("@*123456789");

    private const int MaxDepth = 12;

    // Limits quadratic work: in languages other than shell, the text is rescanned from the start for each template.
    private const int MostInOneText = 100;

    private static readonly HashSet<string> TakeNames =
        new(StringComparer.Ordinal) { "export", "declare", "typeset", "local", "readonly", "unset", "read", "mapfile", "readarray", "getopts" };

    private int _depth;

    // The standard input of the current command, if the script specifies it.
    private ShellWord? _input;
    private bool _isDocument;

    // The positional parameters of the enclosing shell (`$0`, `$1`, ...), which are the arguments after its code.
    private IReadOnlyList<ShellWord> _positional = [];

    /// <summary>Analyzes one command of a script, including its standard input.</summary>
    public void Command(ScriptCommand command)
    {
        var outer = (_input, _isDocument);
        if (command.Document is { } document)
            (_input, _isDocument) = (new ShellWord("", Uses: document.Uses), true);
        else if (command.Input is not null)
            (_input, _isDocument) = (command.Input, false);
        Command(command.Words);
        (_input, _isDocument) = outer;
    }

    /// <summary>Analyzes a command and every nested command that it starts.</summary>
    public void Command(IReadOnlyList<ShellWord> words)
    {
        if (words.Count == 0)
            return;
        if (++_depth > MaxDepth)
            Refuse(words, "commands are nested too deeply to verify that {0} cannot run as code");
        else
            Program(words[0], [.. words.Skip(1)]);
        _depth--;
    }

    private void Program(ShellWord program, IReadOnlyList<ShellWord> arguments)
    {
        const string Problem = "the value of {0} would select the program to run. Use a fixed program name, with a separate step for each program";
        Refuse([program], Problem);
        RefusePositional(program, Problem);
        // Skip positional parameters here: a wrapper function that runs `"$@"` receives the program name first, followed by data.
        if (program.Uses is { } uses && !uses.AsSpan().ContainsAny(Positions))
            _flow?.Refuse(program, Problem);
        Arguments(InnerCommands.NameOf(program.Text), arguments);
    }

    private void Arguments(string program, IReadOnlyList<ShellWord> arguments)
    {
        if (TakeNames.Contains(program))
            Refuse(arguments.Select(a => a with { Text = a.Text.Split('=')[0], Uses = null }),
                $"{{0}} would select the variable that {program} sets");
        if (program is ShellScript.Arithmetic or ShellScript.Test or "[[" or "test" or "[")
        {
            Compute(program, arguments);
            return;
        }

        if (Interpreters.Find(program) is not { } row)
        {
            Inner(program, arguments);
            return;
        }

        var read = row.Read(arguments);
        foreach (var code in read.Code)
            Code(code, row, program, arguments);
        if (read.File is { Text: "" or [>= TemplateMark.First and <= TemplateMark.Last, ..] } file)
            Refuse([file], $"{{0}} would determine which file {program} runs. Put a fixed directory path in front of it");
        if (_flow is not null && read.ReadsInput)
            Input(row, program);
        foreach (var operand in read.Operands.Where(o => o.Text is [>= TemplateMark.First and <= TemplateMark.Last, ..]))
            places[InputMarks.IndexOf(operand.Text[0])].GuardOption(row);
        if (read.Code.Count == 0)
            Inner(program, arguments);
    }

    /// <summary>
    /// Rejects templates that bash evaluates arithmetically: both operands of <c>-eq</c> and similar operators, and names after <c>-v</c>.
    /// An array index in such an expression can run commands.
    /// </summary>
    private void Compute(string program, IReadOnlyList<ShellWord> arguments)
    {
        const string Problem = "bash evaluates {0} as an arithmetic expression here, which can run commands as code. Use [ \"$a\" -gt \"$b\" ], "
            + "or restrict the input with type: integer";
        var computes = program == ShellScript.Arithmetic || arguments.Any(a => a.Text == "-v"
            || (program is ShellScript.Test or "[[" && a.Text is "-eq" or "-ne" or "-lt" or "-le" or "-gt" or "-ge"));
        if (!computes)
            return;
        Refuse(arguments, Problem);
        foreach (var argument in arguments)
            _flow?.Refuse(argument, Problem);
    }

    private void Inner(string program, IReadOnlyList<ShellWord> arguments)
    {
        foreach (var inner in InnerCommands.Of(program, arguments))
            Command(inner);
    }

    /// <summary>
    /// Rejects templates when an interpreter reads its program from standard input. A pipe could carry any value, so all templates are
    /// rejected. For here-documents, whose content is known, and for database clients, which often receive piped values, templates are
    /// rejected only if the text contains an input.
    /// </summary>
    private void Input(Interpreter row, string program)
    {
        var problem = $"{program} reads its program from standard input, which may include {{0}}. Pass the program as an argument";
        if (_isDocument || row.Language is CodeLanguage.Sql or CodeLanguage.BackslashSql)
            _flow!.Refuse(_input ?? default, problem);
        else
            _flow!.RefuseAll(problem);
    }

    private void Code(CodeText code, Interpreter row, string program, IReadOnlyList<ShellWord> arguments)
    {
        var text = code.Text.Text ?? "";
        var advice = row.Advice.Length == 0 ? "" : ": " + row.Advice.Replace("{1}", program, StringComparison.Ordinal);
        var problem = $"{program} interprets this text as code, so the value of {{0}} could run as code{advice}";
        if (code.Text.Dynamic)
        {
            // Text computed at run time may leave a quote or comment open, so no quoting rule is safe here.
            Refuse([code.Text], problem);
            RefusePositional(code.Text, problem);
            _flow?.Refuse(code.Text, problem);
        }

        var marks = InputMarks.In(text);
        if (code.Language == CodeLanguage.Shell)
            Shell(text, marks, problem, ShellScript.IsBash(program), [.. arguments.SkipWhile(a => a != code.Text).Skip(1)]);
        else
            marks.ForEach(at => Apply(text[at], marks.Count > MostInOneText ? null : Quoting.Of(code.Language, text, at), problem));
    }

    private void Shell(string text, List<int> marks, string problem, bool isBash, IReadOnlyList<ShellWord> positional)
    {
        var contexts = ShellScript.Contexts(text, marks, isBash);
        foreach (var at in marks)
            Apply(text[at], Quoting.OfShell(contexts[at], text, at), problem);
        var parsed = ShellScript.Parse(text, isBash);
        Refuse(parsed.Functions.Concat(parsed.Assigned.Select(a => a.Name)).Select(n => new ShellWord(n)),
            "{0} would determine the name of a function or variable in the script");
        var outer = (_positional, _flow);
        (_positional, _flow) = (positional, new InputFlow(parsed, places, _flow));
        foreach (var command in parsed.Commands)
            Command(command);
        (_positional, _flow) = outer;
    }

    /// <summary>Rejects the templates that reach a word through the enclosing shell's positional parameters, such as <c>$1</c>.</summary>
    private void RefusePositional(ShellWord word, string problem)
    {
        foreach (var name in (word.Uses ?? "").Split(' ').Where(n => n is ['@' or '*' or (>= '1' and <= '9')]))
            Refuse(_positional.Skip(name is "@" or "*" ? 1 : name[0] - '0').Take(1), problem);
    }

    private void Apply(char mark, Func<string, string>? rule, string problem)
    {
        var place = places[InputMarks.IndexOf(mark)];
        if (rule is null)
            place.Refuse(problem);
        else
            place.Quote(rule);
    }

    private void Refuse(IEnumerable<ShellWord> words, string problem)
    {
        foreach (var mark in words.SelectMany(InputMarks.Of))
            places[InputMarks.IndexOf(mark)].Refuse(problem);
    }
}
