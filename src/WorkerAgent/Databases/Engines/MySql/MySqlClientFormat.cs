using System.Buffers.Binary;
using Cavra.Actors.Databases;
using Cavra.Actors.Wire;
using MySqlConnector;

namespace Cavra.Actors.WorkerAgent.Databases.Engines.MySql;

/// <summary>Restores the server's text of the values that the driver has parsed. Bytes that are not UTF-8 become U+FFFD.</summary>
internal sealed class MySqlClientFormat : IClientFormat
{
    /// <summary>A larger scale means that a number has no fixed count of decimals.</summary>
    private const int MaxScale = 30;

    private const int MaxFractionDigits = 6;
    private const int MaxPlainExponent = 15;

    private readonly MySqlSession _session;
    private readonly MySqlDataReader _reader;
    private readonly MySqlDbColumn[] _schema;

    internal MySqlClientFormat(MySqlSession session, MySqlDataReader reader)
    {
        _session = session;
        _reader = reader;
        _schema = [.. reader.GetColumnSchema().Cast<MySqlDbColumn>()];
        Columns = [.. _schema.Select(Describe)];
    }

    public IReadOnlyList<SqlResultColumn> Columns { get; }

    public string FormatValue(int column)
    {
        var definition = _schema[column];
        var scale = definition.NumericScale ?? 0;
        if (definition.DataType == typeof(byte[]))
            return Encoding.UTF8.GetString((byte[])_reader.GetValue(column));
        if (definition.ProviderType == MySqlDbType.Bit)
            return FormatBits(_reader.GetUInt64(column), definition.ColumnSize ?? 1);

        var text = _session.FormatValue(_reader, column, ColumnKind.Text);
        return definition.ProviderType switch
        {
            MySqlDbType.DateTime or MySqlDbType.Timestamp or MySqlDbType.Time when scale is > 0 and <= MaxFractionDigits => PadFraction(text, scale),
            MySqlDbType.Float or MySqlDbType.Double when scale <= MaxScale => PadFraction(RemoveExponent(text), scale),
            MySqlDbType.Float or MySqlDbType.Double => FormatFloat(text),
            _ => text,
        };
    }

    private static string FormatBits(ulong bits, int count)
    {
        Span<byte> bytes = stackalloc byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64BigEndian(bytes, bits);
        return Encoding.UTF8.GetString(bytes[^Math.Clamp((count + 7) / 8, 1, bytes.Length)..]);
    }

    private static string PadFraction(string text, int scale)
    {
        var parts = text.Split('.');
        return scale == 0 ? text : $"{parts[0]}.{(parts.ElementAtOrDefault(1) ?? "").PadRight(scale, '0')}";
    }

    private static string FormatFloat(string text)
    {
        var plain = RemoveExponent(text);
        var sign = plain.StartsWith('-') ? "-" : "";
        var parts = plain[sign.Length..].Split('.');
        var exponent = parts is ["0", var fraction] ? -1 - fraction.TakeWhile(digit => digit == '0').Count() : parts[0].Length - 1;
        if (exponent >= -MaxPlainExponent && (exponent < MaxPlainExponent || parts.Length > 1))
            return plain;
        var mantissa = string.Concat(parts).Trim('0').Insert(1, ".").TrimEnd('.');
        return FormattableString.Invariant($"{sign}{mantissa}e{exponent}");
    }

    private static string RemoveExponent(string text)
    {
        if (text.Split('E') is not [var mantissa, var power])
            return text;
        var sign = mantissa.StartsWith('-') ? "-" : "";
        var digits = string.Concat(mantissa.Where(char.IsAsciiDigit));
        var point = int.Parse(power, CultureInfo.InvariantCulture) + 1;
        if (point <= 0)
            return $"{sign}0.{new string('0', -point)}{digits}";
        return sign + (point >= digits.Length ? digits.PadRight(point, '0') : digits.Insert(point, "."));
    }

    private SqlResultColumn Describe(MySqlDbColumn definition, int column)
    {
        var isBinary = definition.DataType == typeof(byte[]) || definition.ProviderType == MySqlDbType.Bit;
        var kind = isBinary ? ColumnKind.Binary : _session.GetColumnKind(_reader, column);
        return new(definition.ColumnName, kind.ToWireName()) { IsNullable = definition.AllowDBNull == true };
    }
}
