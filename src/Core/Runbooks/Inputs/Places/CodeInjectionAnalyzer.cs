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
internal sealed class CodeInjectionAnalyzer(IReadOnlyList<TemplateOccurrence> places, InputTaintTracker? flow = null)
{
    // Tracks input-derived variables in the current script. A nested script gets its own tracker, seeded from this one.
    private InputTaintTracker? _flow = flow;

    private static readonly SearchValues<char> PositionalParameterChars = SearchValues.Create("@*123456789");

    private const int MaxDepth = 12;

    // Limits quadratic work: in languages other than shell, the text is rescanned from the start for each template.
    private const int MaxTemplatesPerCodeText = 100;

    private static readonly HashSet<string> VariableNameBuiltins =
        new(StringComparer.Ordinal) { "export", "declare", "typeset", "local", "readonly", "unset", "read", "mapfile", "readarray", "getopts" };

    private int _depth;

    // The standard input of the current command, if the script specifies it.
    private ShellWord? _stdin;
    private bool _isHereDocument;

    // The positional parameters of the enclosing shell (`$0`, `$1`, ...), which are the arguments after its code.
    private IReadOnlyList<ShellWord> _positionalArgs = [];

    /// <summary>Analyzes one command of a script, including its standard input.</summary>
    public void AnalyzeCommand(ScriptCommand command)
    {
        var outer = (_stdin, _isHereDocument);
        if (command.Document is { } document)
            (_stdin, _isHereDocument) = (ShellWord.Join(document.Body) with { Dependencies = document.Dependencies }, true);
        else if (command.Input is not null)
            (_stdin, _isHereDocument) = (command.Input, false);
        AnalyzeCommand(command.Words);
        (_stdin, _isHereDocument) = outer;
    }

    /// <summary>Analyzes a command and every nested command that it starts.</summary>
    public void AnalyzeCommand(IReadOnlyList<ShellWord> words)
    {
        if (words.Count == 0)
            return;
        if (++_depth > MaxDepth)
            RejectTemplates(words, "commands are nested too deeply to verify that {0} cannot run as code");
        else
            AnalyzeProgram(words[0], [.. words.Skip(1)]);
        _depth--;
    }

    private void AnalyzeProgram(ShellWord program, IReadOnlyList<ShellWord> arguments)
    {
        const string Problem = "the value of {0} would select the program to run. Use a fixed program name, with a separate step for each program";
        RejectTemplates([program], Problem);
        RejectPositionalTemplates(program, Problem);
        // Skip positional parameters here: a wrapper function that runs `"$@"` receives the program name first, followed by data.
        if (program.Dependencies is { } uses && !uses.AsSpan().ContainsAny(PositionalParameterChars))
            _flow?.RejectIfTainted(program, Problem);
        AnalyzeArguments(NestedCommandFinder.GetProgramName(program.Text), arguments);
    }

    private void AnalyzeArguments(string program, IReadOnlyList<ShellWord> arguments)
    {
        if (VariableNameBuiltins.Contains(program))
            RejectTemplates(arguments.Select(a => a with { Text = a.Text.Split('=')[0], Dependencies = null }),
                $"{{0}} would select the variable that {program} sets");
        if (program is ShellScriptParser.ArithmeticPseudoProgram or ShellScriptParser.TestPseudoProgram or "[[" or "test" or "[")
        {
            RejectArithmeticOperands(program, arguments);
            return;
        }

        if (InterpreterCatalog.FindByProgram(program) is not { } interpreter)
        {
            AnalyzeNestedCommands(program, arguments);
            return;
        }

        var invocation = interpreter.ParseArguments(arguments);
        foreach (var code in invocation.Code)
            AnalyzeEmbeddedCode(code, interpreter, program, arguments);
        if (invocation.ScriptFile is { Text: "" or [>= TemplateMarker.First and <= TemplateMarker.Last, ..] } file)
            RejectTemplates([file], $"{{0}} would determine which file {program} runs. Prefix the value with a fixed directory path");
        if (_flow is not null && invocation.ReadsCodeFromStdin)
            AnalyzeStandardInput(interpreter, program);
        foreach (var operand in invocation.Operands.Where(o => o.Text is [>= TemplateMarker.First and <= TemplateMarker.Last, ..]))
            places[TemplateMarkerEncoder.GetTemplateIndex(operand.Text[0])].AddOptionInjectionGuard(interpreter);
        if (invocation.Code.Count == 0)
            AnalyzeNestedCommands(program, arguments);
    }

    /// <summary>
    /// Rejects templates that bash evaluates arithmetically: both operands of <c>-eq</c> and similar operators, and names after <c>-v</c>.
    /// An array index in such an expression can run commands.
    /// </summary>
    private void RejectArithmeticOperands(string program, IReadOnlyList<ShellWord> arguments)
    {
        const string Problem = "bash evaluates {0} as an arithmetic expression here, which could run the value as code. Use [ \"$a\" -gt \"$b\" ], "
            + "or restrict the input with type: integer";
        var isArithmetic = program == ShellScriptParser.ArithmeticPseudoProgram || arguments.Any(a => a.Text == "-v"
            || (program is ShellScriptParser.TestPseudoProgram or "[[" && a.Text is "-eq" or "-ne" or "-lt" or "-le" or "-gt" or "-ge"));
        if (!isArithmetic)
            return;
        RejectTemplates(arguments, Problem);
        foreach (var argument in arguments)
            _flow?.RejectIfTainted(argument, Problem);
    }

    private void AnalyzeNestedCommands(string program, IReadOnlyList<ShellWord> arguments)
    {
        foreach (var inner in NestedCommandFinder.FindNestedCommands(program, arguments))
            AnalyzeCommand(inner);
    }

    /// <summary>
    /// Rejects templates when an interpreter reads its program from standard input. A pipe could carry any value, so all templates are
    /// rejected. For here-documents, whose content is known, and for database clients, which often receive piped values, templates are
    /// rejected only if the text contains an input.
    /// </summary>
    private void AnalyzeStandardInput(InterpreterSyntax interpreter, string program)
    {
        var problem = $"{program} reads its program from standard input, which may include {{0}}. Pass the program as an argument";
        if (_isHereDocument || (interpreter.Language is CodeLanguage.Sql or CodeLanguage.BackslashSql && !_flow!.HasInputInDocument))
            _flow!.RejectIfTainted(_stdin ?? default, problem);
        else
            _flow!.RejectAllTemplates(problem);
    }

    private void AnalyzeEmbeddedCode(CodeArgument code, InterpreterSyntax interpreter, string program, IReadOnlyList<ShellWord> arguments)
    {
        var text = code.Text.Text ?? "";
        var advice = interpreter.Advice.Length == 0 ? "" : ": " + interpreter.Advice.Replace("{1}", program, StringComparison.Ordinal);
        var problem = $"{program} interprets this text as code, so the value of {{0}} could run as code{advice}";
        if (code.Text.Dynamic)
        {
            // Text computed at run time may leave a quote or comment open, so no quoting rule is safe here.
            RejectTemplates([code.Text], problem);
            RejectPositionalTemplates(code.Text, problem);
            _flow?.RejectIfTainted(code.Text, problem);
        }

        var marks = TemplateMarkerEncoder.FindMarkerPositions(text);
        if (code.Language == CodeLanguage.Shell)
            AnalyzeShellCode(
                text, marks, problem, ShellScriptParser.SupportsBashSyntax(program), [.. arguments.SkipWhile(a => a != code.Text).Skip(1)]);
        else
            marks.ForEach(index => ApplyQuotingOrReject(text[index], marks.Count > MaxTemplatesPerCodeText
                ? null
                : CodeQuotingRules.GetRuleForLanguage(code.Language, text, index), problem));
    }

    private void AnalyzeShellCode(string text, List<int> marks, string problem, bool isBash, IReadOnlyList<ShellWord> positional)
    {
        var contexts = ShellScriptParser.GetQuotingContexts(text, marks, isBash);
        foreach (var index in marks)
            ApplyQuotingOrReject(text[index], CodeQuotingRules.GetRuleForShell(contexts[index], text, index), problem);
        var parsed = ShellScriptParser.Parse(text, isBash);
        RejectTemplates(parsed.Functions.Concat(parsed.AssignedValues.Select(a => a.Name)).Select(n => new ShellWord(n)),
            "{0} cannot be used in the name of a function or variable in the script");
        var outer = (_positionalArgs, _flow);
        (_positionalArgs, _flow) = (positional, new InputTaintTracker(parsed, places, _flow));
        foreach (var command in parsed.Commands)
            AnalyzeCommand(command);
        (_positionalArgs, _flow) = outer;
    }

    /// <summary>Rejects the templates that reach a word through the enclosing shell's positional parameters, such as <c>$1</c>.</summary>
    private void RejectPositionalTemplates(ShellWord word, string problem)
    {
        foreach (var name in (word.Dependencies ?? "").Split(' ').Where(n => n is ['@' or '*' or (>= '1' and <= '9')]))
            RejectTemplates(_positionalArgs.Skip(name is "@" or "*" ? 1 : name[0] - '0').Take(1), problem);
    }

    private void ApplyQuotingOrReject(char mark, Func<string, string>? rule, string problem)
    {
        var place = places[TemplateMarkerEncoder.GetTemplateIndex(mark)];
        if (rule is null)
            place.RejectUnlessSafe(problem);
        else
            place.AddQuotingRule(rule);
    }

    private void RejectTemplates(IEnumerable<ShellWord> words, string problem)
    {
        foreach (var mark in words.SelectMany(TemplateMarkerEncoder.GetMarkers))
            places[TemplateMarkerEncoder.GetTemplateIndex(mark)].RejectUnlessSafe(problem);
    }
}
