using System.Text.Unicode;

namespace Cavra.Actors.WorkerAgent.Databases.Engines.MySql.Rows;

/// <summary>Converts the values of one column to exact, readable text and back, whatever the session's character set and time zone.</summary>
internal sealed class MySqlValueCodec
{
    /// <summary>Starts the hex form of bytes that are not plain text.</summary>
    private const string HexPrefix = @"\x";

    private const string UtcSuffix = "+00";

    private readonly string _type;
    private readonly string? _charset;

    /// <param name="type">The column's <c>DATA_TYPE</c>.</param>
    /// <param name="charset">The character set of a text column, or null.</param>
    internal MySqlValueCodec(string type, string? charset)
    {
        _type = type;
        _charset = charset;
    }

    /// <summary>Whether a literal needs a session whose time zone is UTC.</summary>
    internal bool NeedsUtc => _type == "timestamp";

    private bool IsNumber => _type is "tinyint" or "smallint" or "mediumint" or "int" or "bigint" or "decimal" or "year" or "bit";

    private bool IsFloat => _type is "float" or "double";

    /// <summary>Whether the server prints and parses the value as text, although the column has no character set.</summary>
    private bool IsPrinted => _type is "date" or "time" or "datetime" or "json" or "uuid" or "inet4" or "inet6";

    internal static string FormatText(string text) => $"_utf8mb4 X'{Convert.ToHexString(Encoding.UTF8.GetBytes(text))}'";

    /// <summary>Returns the SQL whose bytes <see cref="Decode"/> takes.</summary>
    internal string FormatRead(string value)
    {
        var converted = _type switch
        {
            "timestamp" => $"IF({value} IS NULL, NULL, IFNULL(UNIX_TIMESTAMP({value}), 0))",
            "bit" => $"{value} + 0",
            "float" or "double" => $"{value} + 0e0",
            // Text loses the type of a date inside a document. The space makes such a value differ from its restored text.
            "json" => $"CONCAT(CAST({value} AS CHAR CHARACTER SET utf8mb4), IF({value} = CAST(CAST({value} AS CHAR) AS JSON), '', ' '))",
            _ when _charset is not null => $"CONVERT({value} USING {_charset})",
            _ when IsPrinted => $"CAST({value} AS CHAR)",
            _ => value,
        };
        return $"CAST({converted} AS BINARY)";
    }

    internal string Decode(byte[] bytes)
    {
        if (NeedsUtc)
            return FormatTimestamp(Encoding.ASCII.GetString(bytes));
        if (_type == "float")
            return ((float)double.Parse(bytes, CultureInfo.InvariantCulture)).ToString(CultureInfo.InvariantCulture);
        var isUtf8 = IsNumber || IsFloat || IsPrinted || _charset is "utf8mb4" or "utf8mb3" or "utf8" or "ascii";
        string? text = null;
        if (_charset == "latin1")
            text = Encoding.Latin1.GetString(bytes);
        else if (isUtf8 && Utf8.IsValid(bytes))
            text = Encoding.UTF8.GetString(bytes);
        var isPlain = text is not null && !bytes.Contains((byte)0) && !text.StartsWith(HexPrefix, StringComparison.Ordinal);
        return isPlain ? text! : HexPrefix + Convert.ToHexStringLower(bytes);
    }

    /// <summary>Returns a literal that contains only digits and hex, so that no value can become code.</summary>
    internal string FormatLiteral(string? text)
    {
        if (text is null)
            return "NULL";
        if (IsFloat && double.TryParse(text, CultureInfo.InvariantCulture, out var number))
            return (_type == "float" ? float.Parse(text, CultureInfo.InvariantCulture) : number).ToString("E16", CultureInfo.InvariantCulture);
        if (IsNumber && IsDecimal(text))
            return text;
        if (NeedsUtc)
            return FormatText(text[..^UtcSuffix.Length]);
        var encoding = _charset == "latin1" ? Encoding.Latin1 : Encoding.UTF8;
        var bytes = text.StartsWith(HexPrefix, StringComparison.Ordinal) ? Convert.FromHexString(text[HexPrefix.Length..]) : encoding.GetBytes(text);
        var charset = _charset ?? (IsPrinted || IsNumber || IsFloat ? "utf8mb4" : "binary");
        return $"_{charset} X'{Convert.ToHexString(bytes)}'";
    }

    private static bool IsDecimal(string text) =>
        (text.StartsWith('-') ? text[1..] : text).Split('.') is { Length: <= 2 } parts
        && parts.All(part => part.Length > 0 && part.All(char.IsAsciiDigit));

    private static string FormatTimestamp(string unixTime)
    {
        var parts = unixTime.Split('.');
        var seconds = long.Parse(parts[0], CultureInfo.InvariantCulture);
        var fraction = parts is [_, var digits] ? ("." + digits).TrimEnd('0').TrimEnd('.') : "";
        if (seconds == 0 && fraction.Length == 0)
            return "0000-00-00 00:00:00" + UtcSuffix;
        return DateTimeOffset.FromUnixTimeSeconds(seconds).ToString("yyyy-MM-dd HH:mm:ss", CultureInfo.InvariantCulture) + fraction + UtcSuffix;
    }
}
