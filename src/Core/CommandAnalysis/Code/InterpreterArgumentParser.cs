namespace Cavra.Actors.CommandAnalysis.Code;

/// <summary>Parses one argument list according to an interpreter's syntax.</summary>
internal sealed class InterpreterArgumentParser(InterpreterSyntax syntax, IReadOnlyList<ShellWord> arguments)
{
    private readonly List<CodeArgument> _code = [];
    private readonly List<ShellWord> _operands = [];
    private readonly List<ShellWord> _optionLikeOperands = [];
    private bool _acceptsOptions = true;
    private bool _hasCodeFlag;
    private bool _hasProgramOption;

    public InterpreterArguments Parse()
    {
        for (var i = 0; i < arguments.Count; i++)
        {
            var word = arguments[i];
            if (_acceptsOptions && word.Text == "--")
                _acceptsOptions = false;
            else if (_acceptsOptions && word.Text.Length > 1
                && (word.Text[0] == '-' || (word.Text[0] == '+' && (syntax.PlusIsCode || syntax.CodeIsFlag))))
                ReadOption(word, ref i);
            else
                ReadOperand(word);
        }

        var file = syntax is { ReadsStdin: true, Operands: CodeOperands.None } && !_hasProgramOption && !_hasCodeFlag && _operands.Count > 0
            ? _operands[0]
            : (ShellWord?)null;
        CollectCodeOperands();
        return new InterpreterArguments(
            _code, _optionLikeOperands, syntax.ReadsStdin && !_hasProgramOption && _code.Count == 0 && file is null, file);
    }

    private void ReadOption(ShellWord word, ref int index)
    {
        if (word.Text[0] == '+' && syntax.PlusIsCode)
        {
            _code.Add(new CodeArgument(word with { Text = word.Text[1..] }, syntax.Language));
            return;
        }

        var option = syntax.ParseOption(word.Text);
        _hasCodeFlag |= option.IsFlag && word.Text[0] == '-';
        if (option.Kind == InterpreterOptionKind.None)
            return;
        var value = option.ValueIndex > 0
            ? word with { Text = word.Text[option.ValueIndex..] }
            : ++index < arguments.Count ? arguments[index] : default;
        if (option.Kind == InterpreterOptionKind.Pair)
            index++;
        if (option.Kind == InterpreterOptionKind.Code && value.Text is not null)
            _code.Add(new CodeArgument(value, syntax.Language));
        if (option.Kind is InterpreterOptionKind.Code or InterpreterOptionKind.File)
        {
            _hasProgramOption = true;
            _acceptsOptions = !syntax.EndsAtCode;
        }
    }

    private void ReadOperand(ShellWord word)
    {
        if (_acceptsOptions)
            _optionLikeOperands.Add(word);
        _operands.Add(word);
        _acceptsOptions &= !syntax.EndsAtOperand && !_hasCodeFlag;
    }

    private void CollectCodeOperands()
    {
        var code = syntax.Operands switch
        {
            CodeOperands.First when !_hasProgramOption => _operands.Take(1),
            CodeOperands.Rest => _operands.Skip(1),
            CodeOperands.All => _operands,
            CodeOperands.Joined when _operands.Count > 0 => [ShellWord.Join(_operands)],
            _ => _hasCodeFlag ? _operands.Take(1) : [],
        };
        _code.AddRange(code.Select(c => new CodeArgument(c, syntax.Language)));
        if (syntax.CodeAfter.Length > 0
            && _operands.FindIndex(o => o.Text.Equals(syntax.CodeAfter, StringComparison.OrdinalIgnoreCase)) is var keywordIndex and >= 0
            && keywordIndex + 1 < _operands.Count)
            _code.Add(new CodeArgument(_operands[keywordIndex + 1], syntax.Language));
    }
}
