namespace Cavra.Actors.Redaction.Secrets;

/// <summary>Generates the forms in which a secret is searched for: the literal value and the encodings in which programs print it.</summary>
internal sealed class SecretForms(SecretForms.Sink sink) : IDisposable
{
    internal const int Shortest = 4;

    // Encodings that use several characters per byte are generated only for short secrets, which people and programs tend to quote. Long
    // secrets are found by their simpler forms.
    private const int LongestSpelledOut = 512;
    private const string Hex = "0123456789abcdef";
    private const string Base64 = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
    private readonly PinnedBytes _form = new();

    internal delegate void Sink(ReadOnlySpan<byte> form);

    public void Dispose() => _form.Dispose();

    /// <summary>Passes every form of a secret to the sink. Some forms may be passed more than once.</summary>
    internal void Each(ReadOnlySpan<byte> value)
    {
        value = value.Trim("\r\n"u8);
        Plain(value);
        Lines(value);
        AllBase64(value);
        AllHex(value);
        Percent(value);
        Json(value);
        Quoted(value);
        Wide(value);
    }

    private void Emit()
    {
        if (_form.Length >= Shortest)
            sink(_form.Span);
        _form.Clear();
    }

    private void Plain(ReadOnlySpan<byte> value)
    {
        sink(value);
        foreach (var b in value)
            _form.Add(b is >= (byte)'a' and <= (byte)'z' ? (byte)(b - 32) : b);
        Emit();
        foreach (var b in value)
            _form.Add(b is >= (byte)'A' and <= (byte)'Z' ? (byte)(b + 32) : b);
        Emit();
    }

    private void Lines(ReadOnlySpan<byte> value)
    {
        if (!value.Contains((byte)'\n'))
            return;
        foreach (var range in value.Split((byte)'\n'))
        {
            var line = value[range].Trim(" \t\r"u8);
            if (line.Length >= Shortest)
                sink(line);
        }

        foreach (var ending in new[] { "\n", "\r\n" })
        {
            var isFirst = true;
            foreach (var range in value.Split((byte)'\n'))
            {
                if (!isFirst)
                    _form.Add(Encoding.ASCII.GetBytes(ending));
                _form.Add(value[range].TrimEnd((byte)'\r'));
                isFirst = false;
            }

            Emit();
        }
    }

    private void AllBase64(ReadOnlySpan<byte> value)
    {
        foreach (var isUrl in (ReadOnlySpan<bool>)[false, true])
        {
            // For a secret inside longer encoded data, emit the characters that do not depend on the surrounding bytes, at each of the
            // three alignments.
            for (var offset = 0; offset < 3; offset++)
            {
                var first = ((offset * 8) + 5) / 6;
                var last = (offset + value.Length) * 8 / 6;
                for (var i = first; i < last; i++)
                    _form.Add(Character(Sextet(value, [], (i * 6) - (offset * 8)), isUrl));
                Emit();
            }

            // Encode the secret alone, and with the trailing newline that `echo value | base64` adds.
            foreach (var tail in new[] { "", "\n" })
            {
                var bytes = value.Length + tail.Length;
                foreach (var isPadded in (ReadOnlySpan<bool>)[false, true])
                {
                    for (var i = 0; i < ((bytes * 8) + 5) / 6; i++)
                        _form.Add(Character(Sextet(value, tail, i * 6), isUrl));
                    for (var pad = bytes % 3; isPadded && (pad is 1 or 2); pad++)
                        _form.Add((byte)'=');
                    Emit();
                }
            }
        }
    }

    private static int Sextet(ReadOnlySpan<byte> value, ReadOnlySpan<char> tail, int bit)
    {
        var sextet = 0;
        for (var i = bit; i < bit + 6; i++)
        {
            var at = i >> 3;
            var b = at < value.Length ? value[at] : at - value.Length < tail.Length ? tail[at - value.Length] : 0;
            sextet = (sextet << 1) | ((b >> (7 - (i & 7))) & 1);
        }

        return sextet;
    }

    private static byte Character(int sextet, bool isUrl) =>
        isUrl && sextet >= 62 ? (byte)(sextet == 62 ? '-' : '_') : (byte)Base64[sextet];

    private void AllHex(ReadOnlySpan<byte> value)
    {
        foreach (var isUpper in (ReadOnlySpan<bool>)[false, true])
        {
            HexPairs(value, "", "", isUpper);
            if (value.Length > LongestSpelledOut)
                continue;
            HexPairs(value, "", ":", isUpper);
            HexPairs(value, "", " ", isUpper);
            HexPairs(value, "\\x", "", isUpper);
        }
    }

    private void HexPairs(ReadOnlySpan<byte> value, string before, string between, bool isUpper)
    {
        for (var i = 0; i < value.Length; i++)
            AddHex(i == 0 ? before : between + before, value[i], isUpper);
        Emit();
    }

    private void AddHex(string before, byte b, bool isUpper)
    {
        foreach (var c in before)
            _form.Add((byte)c);
        _form.Add(Digit(b >> 4, isUpper)).Add(Digit(b & 15, isUpper));
    }

    private static byte Digit(int nibble, bool isUpper) => (byte)(isUpper ? char.ToUpperInvariant(Hex[nibble]) : Hex[nibble]);

    /// <summary>
    /// Emits the URL-encoded forms that <see cref="DecodedView"/> cannot find by decoding the output: spaces encoded as plus signs, and
    /// secrets that contain a percent escape, which gets decoded too.
    /// </summary>
    private void Percent(ReadOnlySpan<byte> value)
    {
        using var text = new PinnedBytes();
        foreach (var blank in " +"u8)
        {
            foreach (var b in value)
                text.Add(b == ' ' ? blank : b);
            for (var level = 0; level <= DecodedView.Levels; level++)
            {
                _form.Add(text.Span);
                Emit();
                Decode(text);
            }

            text.Clear();
        }
    }

    private void Decode(PinnedBytes text)
    {
        var from = text.Span;
        for (var i = 0; i < from.Length; i++)
        {
            var isEscape = from[i] == '%' && i + 2 < from.Length
                && char.IsAsciiHexDigit((char)from[i + 1]) && char.IsAsciiHexDigit((char)from[i + 2]);
            _form.Add(isEscape ? DecodedView.Byte(from[i + 1], from[i + 2]) : from[i]);
            i += isEscape ? 2 : 0;
        }

        text.Clear();
        text.Add(_form.Span);
        _form.Clear();
    }

    private void Json(ReadOnlySpan<byte> value)
    {
        foreach (var style in (ReadOnlySpan<JsonStyle>)[JsonStyle.Minimal, JsonStyle.Relaxed])
        {
            JsonText(value, style);
            // Also emit the double-escaped form, for JSON nested in a JSON string.
            using var once = new PinnedBytes();
            JsonInto(once, value, style);
            JsonText(once.Span, style);
        }

        JsonText(value, JsonStyle.Slashes);
        JsonText(value, JsonStyle.AsciiLower);
        JsonText(value, JsonStyle.AsciiUpper);
        JsonText(value, JsonStyle.Html);
        JsonText(value, JsonStyle.HtmlLower);
    }

    private enum JsonStyle
    {
        Minimal,

        /// <summary>System.Text.Json's relaxed encoder.</summary>
        Relaxed,
        Slashes,
        AsciiLower,
        AsciiUpper,

        /// <summary>The default encoder of System.Text.Json.</summary>
        Html,

        /// <summary>The default JSON encoder of Go.</summary>
        HtmlLower,
    }

    private void JsonText(ReadOnlySpan<byte> value, JsonStyle style)
    {
        JsonInto(_form, value, style);
        Emit();
    }

    private static void JsonInto(PinnedBytes form, ReadOnlySpan<byte> value, JsonStyle style)
    {
        Span<char> units = stackalloc char[2];
        for (var i = 0; i < value.Length;)
        {
            if (value[i] < 0x80)
            {
                JsonAscii(form, value[i++], style);
                continue;
            }

            if (Rune.DecodeFromUtf8(value[i..], out var rune, out var used) != System.Buffers.OperationStatus.Done
                || style is JsonStyle.Minimal or JsonStyle.Slashes or JsonStyle.HtmlLower
                || (style == JsonStyle.Relaxed && rune.IsBmp))
            {
                form.Add(value.Slice(i, used));
                i += used;
                continue;
            }

            foreach (var unit in units[..rune.EncodeToUtf16(units)])
                JsonUnit(form, unit, style != JsonStyle.AsciiLower);
            i += used;
        }
    }

    private static void JsonAscii(PinnedBytes form, byte b, JsonStyle style)
    {
        var isHtml = style is JsonStyle.Html or JsonStyle.HtmlLower;
        var escaped = b switch
        {
            (byte)'\n' => 'n',
            (byte)'\r' => 'r',
            (byte)'\t' => 't',
            (byte)'\b' => 'b',
            (byte)'\f' => 'f',
            (byte)'\\' => '\\',
            (byte)'"' when style != JsonStyle.Html => '"',
            (byte)'/' when style == JsonStyle.Slashes => '/',
            _ => '\0',
        };
        if (escaped != '\0')
            form.Add((byte)'\\').Add((byte)escaped);
        else if (
            b < 0x20
            || b == 0x7F
            || (isHtml && b is (byte)'<' or (byte)'>' or (byte)'&')
            || (style == JsonStyle.Html && b is (byte)'"' or (byte)'\'' or (byte)'+' or (byte)'`')
        )
            JsonUnit(form, (char)b, style is JsonStyle.Html or JsonStyle.AsciiUpper);
        else
            form.Add(b);
    }

    private static void JsonUnit(PinnedBytes form, char unit, bool isUpper)
    {
        form.Add((byte)'\\').Add((byte)'u');
        for (var shift = 12; shift >= 0; shift -= 4)
            form.Add(Digit((unit >> shift) & 15, isUpper));
    }

    /// <summary>Emits the secret as it is escaped in HTML, XML, shell words and SQL strings.</summary>
    private void Quoted(ReadOnlySpan<byte> value)
    {
        foreach (var apostrophe in new[] { "'", "&#39;", "&apos;", "&#x27;" })
            Replaced(value, ("&", "&amp;"), ("<", "&lt;"), (">", "&gt;"), ("\"", apostrophe == "'" ? "\"" : "&quot;"), ("'", apostrophe));
        Replaced(value, ("&", "&amp;"), ("<", "&lt;"), (">", "&gt;"), ("\"", "&#34;"), ("'", "&#39;"));
        Replaced(value, ("'", "'\\''"));
        Replaced(value, ("'", "'\"'\"'"));
        Replaced(value, ("'", "''"));
        foreach (var b in value)
        {
            if (
                b < 0x80
                && !char.IsAsciiLetterOrDigit((char)b)
                && b is not ((byte)'-' or (byte)'_' or (byte)'.' or (byte)'/' or (byte)':' or (byte)'@' or (byte)'%' or (byte)'+' or (byte)'=')
            )
                _form.Add((byte)'\\');
            _form.Add(b);
        }

        Emit();
    }

    private void Replaced(ReadOnlySpan<byte> value, params ReadOnlySpan<(string From, string To)> replacements)
    {
        foreach (var b in value)
        {
            var isReplaced = false;
            foreach (var (from, to) in replacements)
                if (from[0] == b)
                {
                    _form.Add(Encoding.ASCII.GetBytes(to));
                    isReplaced = true;
                    break;
                }

            if (!isReplaced)
                _form.Add(b);
        }

        Emit();
    }

    /// <summary>Emits the secret as little-endian and big-endian UTF-16.</summary>
    private void Wide(ReadOnlySpan<byte> value)
    {
        if (value.Length > LongestSpelledOut)
            return;
        Span<char> units = stackalloc char[2];
        foreach (var isBig in (ReadOnlySpan<bool>)[false, true])
        {
            for (var i = 0; i < value.Length;)
            {
                _ = Rune.DecodeFromUtf8(value[i..], out var rune, out var used);
                i += used;
                foreach (var unit in units[..rune.EncodeToUtf16(units)])
                {
                    var (low, high) = ((byte)unit, (byte)(unit >> 8));
                    _form.Add(isBig ? high : low).Add(isBig ? low : high);
                }
            }

            Emit();
        }

        units.Clear();
    }
}
