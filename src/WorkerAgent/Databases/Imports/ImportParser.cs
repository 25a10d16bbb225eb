using Cavra.Actors.Runbooks.Databases.Imports;

namespace Cavra.Actors.WorkerAgent.Databases.Imports;

/// <summary>Splits a file into rows as PostgreSQL's <c>COPY</c> does, and refuses one that cannot be imported whole.</summary>
/// <param name="addRow">Receives the values of each row. In the text format, they keep their backslashes.</param>
internal sealed class ImportParser(SqlImport import, Action<string?[]>? addRow = null)
{
    private const int MaxRowLength = 32 * 1024 * 1024;
    private const string EndMarker = @"\.";

    private readonly bool _isCsv = import.Format.IsCsv;
    private readonly char _delimiter = import.Format.Delimiter;
    private readonly char _quote = import.Format.Quote;
    private readonly char _escape = import.Format.Escape;
    private readonly string _nullText = import.Format.NullText;
    private readonly StringBuilder _value = new();
    private readonly List<string?> _values = [];
    private int _expectedCount = import.Columns.Length;
    private bool _expectsHeader = import.Format.HasHeader;
    private Position _position;
    private bool _wasQuoted;
    private bool _hasEnded;
    private char _previous;
    private int _rowLength;
    private long _line = 1;
    private long _rowLine = 1;

    private enum Position
    {
        Unquoted,
        AfterBackslash,
        Quoted,
        AfterEscape,
        AfterQuotes,
    }

    internal long RowCount { get; private set; }

    /// <exception cref="ImportException">The text is not valid.</exception>
    internal void Add(ReadOnlySpan<char> text)
    {
        foreach (var character in text)
        {
            var endsWindowsLine = character == '\n' && _previous == '\r';
            _previous = character;
            if (character is '\r' or '\n' && !endsWindowsLine)
                _line++;
            if (!endsWindowsLine || _rowLength > 0)
                Read(character);
        }
    }

    /// <exception cref="ImportException">The last row is not valid.</exception>
    internal void Complete()
    {
        if (_position is Position.Quoted or Position.AfterEscape)
            throw Refuse("has a quote that is never closed");
        if (_rowLength > 0)
            EndRow();
    }

    private void Read(char character)
    {
        if (++_rowLength > MaxRowLength)
            throw Refuse("starts a row of more than 32 MiB. Check its quotes");
        if (character == '\0')
            throw Refuse("has a NUL character. Save the file as UTF-8");

        if (_position is Position.Quoted or Position.AfterEscape)
            ReadQuoted(character);
        else if (_isCsv && character == _quote)
            OpenQuotes();
        else
            ReadUnquoted(character);
    }

    private void OpenQuotes()
    {
        if (_position == Position.AfterQuotes && _escape == _quote)
            _value.Append(_quote);
        _position = Position.Quoted;
        _wasQuoted = true;
    }

    private void ReadQuoted(char character)
    {
        var isEscaped = _position == Position.AfterEscape;
        _position = Position.Quoted;
        if (isEscaped && character != _quote && character != _escape)
            _value.Append(_escape);

        if (!isEscaped && character == _quote)
            _position = Position.AfterQuotes;
        else if (!isEscaped && character == _escape)
            _position = Position.AfterEscape;
        else
            _value.Append(character);
    }

    private void ReadUnquoted(char character)
    {
        var isEscaped = _position == Position.AfterBackslash;
        _position = !_isCsv && !isEscaped && character == '\\' ? Position.AfterBackslash : Position.Unquoted;
        if (!isEscaped && character == _delimiter)
            EndValue();
        else if (!isEscaped && character is '\r' or '\n')
            EndRow();
        else
            _value.Append(character);
    }

    private void EndValue()
    {
        var value = _value.ToString();
        _values.Add(!_wasQuoted && value == _nullText ? null : value);
        _value.Clear();
        _wasQuoted = false;
    }

    private void EndRow()
    {
        var isBare = _values.Count == 0 && !_wasQuoted;
        // The server would silently ignore the rest of the file.
        if (_hasEnded && (!isBare || _value.Length > 0))
            throw Refuse($"follows the line {EndMarker}, which ends the data. Remove or quote that line");

        _hasEnded |= isBare && _value.Equals(EndMarker.AsSpan());
        EndValue();
        if (!_hasEnded && !_expectsHeader)
            AddRow();
        _expectsHeader = false;
        _values.Clear();
        _rowLength = 0;
        _rowLine = _line;
    }

    private void AddRow()
    {
        if (_expectedCount == 0)
            _expectedCount = _values.Count;
        if (_values.Count != _expectedCount)
        {
            var advice = _values is [null or ""] ? "Remove the empty line" : "Check the options CSV and DELIMITER";
            throw Refuse(FormattableString.Invariant($"has {_values.Count} of {_expectedCount} expected values. {advice}"));
        }

        RowCount++;
        addRow?.Invoke([.. _values]);
    }

    private ImportException Refuse(string problem) => new(FormattableString.Invariant($"line {_rowLine} of the file {problem}"));
}
