namespace Cavra.Actors.CommandAnalysis.Code;

/// <summary>Parses one argument list according to an interpreter's syntax.</summary>
internal sealed class InterpreterReader(Interpreter row, IReadOnlyList<ShellWord> arguments)
{
    private readonly List<CodeText> _code = [];
    private readonly List<ShellWord> _operands = [];
    private readonly List<ShellWord> _guarded = [];
    private bool _options = true;
    private bool _flagged;
    private bool _given;

    public InterpreterArguments Read()
    {
        for (var i = 0; i < arguments.Count; i++)
        {
            var word = arguments[i];
            if (_options && word.Text == "--")
                _options = false;
            else if (_options && word.Text.Length > 1 && (word.Text[0] == '-' || (word.Text[0] == '+' && (row.PlusIsCode || row.CodeIsFlag))))
                TakeOption(word, ref i);
            else
                TakeOperand(word);
        }

        var file = row is { ReadsInput: true, Operands: CodeOperands.None } && !_given && !_flagged && _operands.Count > 0 ? _operands[0]
            : (ShellWord?)null;
        TakeCodeOperands();
        return new InterpreterArguments(_code, _guarded, row.ReadsInput && !_given && _code.Count == 0 && file is null, file);
    }

    private void TakeOption(ShellWord word, ref int index)
    {
        if (word.Text[0] == '+' && row.PlusIsCode)
        {
            _code.Add(new CodeText(word with { Text = word.Text[1..] }, row.Language));
            return;
        }

        var option = row.Option(word.Text);
        _flagged |= option.IsFlag && word.Text[0] == '-';
        if (option.Kind == OptionKind.None)
            return;
        var value = option.ValueAt > 0 ? word with { Text = word.Text[option.ValueAt..] } : ++index < arguments.Count ? arguments[index] : default;
        if (option.Kind == OptionKind.Pair)
            index++;
        if (option.Kind == OptionKind.Code && value.Text is not null)
            _code.Add(new CodeText(value, row.Language));
        if (option.Kind is OptionKind.Code or OptionKind.File)
        {
            _given = true;
            _options = !row.EndsAtCode;
        }
    }

    private void TakeOperand(ShellWord word)
    {
        if (_options)
            _guarded.Add(word);
        _operands.Add(word);
        _options &= !row.EndsAtOperand && !_flagged;
    }

    private void TakeCodeOperands()
    {
        var code = row.Operands switch
        {
            CodeOperands.First when !_given => _operands.Take(1),
            CodeOperands.Rest => _operands.Skip(1),
            CodeOperands.All => _operands,
            CodeOperands.Joined when _operands.Count > 0 => [ShellWord.Join(_operands)],
            _ => _flagged ? _operands.Take(1) : [],
        };
        _code.AddRange(code.Select(c => new CodeText(c, row.Language)));
        if (row.CodeAfter.Length > 0 && _operands.FindIndex(o => o.Text.Equals(row.CodeAfter, StringComparison.OrdinalIgnoreCase)) is var at and >= 0
            && at + 1 < _operands.Count)
            _code.Add(new CodeText(_operands[at + 1], row.Language));
    }
}
