namespace Cavra.Actors.Redaction.Secrets;

/// <summary>Generates the forms in which a secret is searched for: the literal value and the encodings in which programs print it.</summary>
internal sealed class SecretFormGenerator(SecretFormGenerator.SecretFormHandler sink) : IDisposable
{
    internal const int MinFormLength = 4;

    // Encodings that use several characters per byte are generated only for short secrets, which people and programs tend to quote. Long
    // secrets are found by their simpler forms.
    private const int MaxLengthForLongEncodings = 512;
    private const string HexDigits = "0123456789abcdef";
    private const string Base64Alphabet = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
    private readonly PinnedByteBuffer _form = new();

    internal delegate void SecretFormHandler(ReadOnlySpan<byte> form);

    public void Dispose() => _form.Dispose();

    /// <summary>Passes every form of a secret to the sink. Some forms may be passed more than once.</summary>
    internal void EmitAllForms(ReadOnlySpan<byte> value)
    {
        value = value.Trim("\r\n"u8);
        EmitCaseVariants(value);
        EmitLineForms(value);
        EmitBase64Forms(value);
        EmitHexForms(value);
        EmitUrlEncodingForms(value);
        EmitPercentEncodedForms(value);
        EmitJsonForms(value);
        EmitQuotedForms(value);
        EmitUtf16Forms(value);
    }

    /// <summary>Passes only the literal value, its lines and its forms in JSON strings to the sink.</summary>
    internal void EmitCommonForms(ReadOnlySpan<byte> value)
    {
        sink(value);
        foreach (var line in value.Split((byte)'\n'))
            sink(value[line].Trim(" \t\r"u8));
        EmitJsonForm(value, JsonEscapeStyle.Minimal);
        EmitJsonForm(value, JsonEscapeStyle.HtmlLower);
    }

    private void EmitCurrentForm()
    {
        if (_form.Length >= MinFormLength)
            sink(_form.Span);
        _form.Clear();
    }

    private void EmitCaseVariants(ReadOnlySpan<byte> value)
    {
        sink(value);
        foreach (var b in value)
            _form.Append(b is >= (byte)'a' and <= (byte)'z' ? (byte)(b - 32) : b);
        EmitCurrentForm();
        foreach (var b in value)
            _form.Append(b is >= (byte)'A' and <= (byte)'Z' ? (byte)(b + 32) : b);
        EmitCurrentForm();
    }

    private void EmitLineForms(ReadOnlySpan<byte> value)
    {
        if (!value.Contains((byte)'\n'))
            return;
        foreach (var range in value.Split((byte)'\n'))
        {
            var line = value[range].Trim(" \t\r"u8);
            if (line.Length >= MinFormLength)
                sink(line);
        }

        foreach (var ending in new[] { "\n", "\r\n" })
        {
            var isFirst = true;
            foreach (var range in value.Split((byte)'\n'))
            {
                if (!isFirst)
                    _form.Append(Encoding.ASCII.GetBytes(ending));
                _form.Append(value[range].TrimEnd((byte)'\r'));
                isFirst = false;
            }

            EmitCurrentForm();
        }
    }

    internal void EmitBase64Forms(ReadOnlySpan<byte> value)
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
                    _form.Append(ToBase64Character(ReadBase64Sextet(value, [], (i * 6) - (offset * 8)), isUrl));
                EmitCurrentForm();
            }

            // Encode the secret alone, and with the trailing newline that `echo value | base64` adds.
            foreach (var tail in new[] { "", "\n" })
            {
                var bytes = value.Length + tail.Length;
                foreach (var isPadded in (ReadOnlySpan<bool>)[false, true])
                {
                    for (var i = 0; i < ((bytes * 8) + 5) / 6; i++)
                        _form.Append(ToBase64Character(ReadBase64Sextet(value, tail, i * 6), isUrl));
                    for (var pad = bytes % 3; isPadded && (pad is 1 or 2); pad++)
                        _form.Append((byte)'=');
                    EmitCurrentForm();
                }
            }
        }
    }

    private static int ReadBase64Sextet(ReadOnlySpan<byte> value, ReadOnlySpan<char> tail, int bit)
    {
        var sextet = 0;
        for (var i = bit; i < bit + 6; i++)
        {
            var byteIndex = i >> 3;
            var b = byteIndex < value.Length ? value[byteIndex] : byteIndex - value.Length < tail.Length ? tail[byteIndex - value.Length] : 0;
            sextet = (sextet << 1) | ((b >> (7 - (i & 7))) & 1);
        }

        return sextet;
    }

    private static byte ToBase64Character(int sextet, bool isUrl) =>
        isUrl && sextet >= 62 ? (byte)(sextet == 62 ? '-' : '_') : (byte)Base64Alphabet[sextet];

    private void EmitHexForms(ReadOnlySpan<byte> value)
    {
        foreach (var isUpper in (ReadOnlySpan<bool>)[false, true])
        {
            EmitHexForm(value, "", "", isUpper);
            if (value.Length > MaxLengthForLongEncodings)
                continue;
            EmitHexForm(value, "", ":", isUpper);
            EmitHexForm(value, "", " ", isUpper);
            EmitHexForm(value, "\\x", "", isUpper);
        }
    }

    private void EmitHexForm(ReadOnlySpan<byte> value, string prefix, string separator, bool isUpper)
    {
        for (var i = 0; i < value.Length; i++)
            AppendHexByte(i == 0 ? prefix : separator + prefix, value[i], isUpper);
        EmitCurrentForm();
    }

    private void AppendHexByte(string prefix, byte b, bool isUpper)
    {
        foreach (var c in prefix)
            _form.Append((byte)c);
        _form.Append(ToHexDigit(b >> 4, isUpper)).Append(ToHexDigit(b & 15, isUpper));
    }

    private static byte ToHexDigit(int nibble, bool isUpper) => (byte)(isUpper ? char.ToUpperInvariant(HexDigits[nibble]) : HexDigits[nibble]);

    /// <summary>
    /// Emits the URL-encoded forms that <see cref="PercentEncodedSecretMatcher"/> cannot find by decoding the output: spaces encoded as
    /// plus signs, and
    /// secrets that contain a percent escape, which gets decoded too.
    /// </summary>
    private void EmitUrlEncodingForms(ReadOnlySpan<byte> value)
    {
        using var text = new PinnedByteBuffer();
        foreach (var spaceByte in " +"u8)
        {
            foreach (var b in value)
                text.Append(b == ' ' ? spaceByte : b);
            for (var level = 0; level <= PercentEncodedSecretMatcher.MaxEncodingLevels; level++)
            {
                _form.Append(text.Span);
                EmitCurrentForm();
                PercentDecodeInPlace(text);
            }

            text.Clear();
        }
    }

    /// <summary>
    /// Emits the secrets that decoding would not find. A percent sign near the end can form an escape with the text that follows, and a short
    /// secret with an escape of its own can decode to less than the shortest form.
    /// </summary>
    private void EmitPercentEncodedForms(ReadOnlySpan<byte> value)
    {
        var mayShrinkTooFar = value.Length - (2 * value.Count((byte)'%')) < MinFormLength;
        if (!mayShrinkTooFar && value is not ([.., (byte)'%'] or [.., (byte)'%', _]))
            return;
        foreach (var isUpper in (ReadOnlySpan<bool>)[true, false])
        {
            foreach (var b in value)
            {
                if (char.IsAsciiLetterOrDigit((char)b) || "-_.~"u8.Contains(b))
                    _form.Append(b);
                else
                    _form.Append([(byte)'%', ToHexDigit(b >> 4, isUpper), ToHexDigit(b & 15, isUpper)]);
            }

            EmitCurrentForm();
        }
    }

    private void PercentDecodeInPlace(PinnedByteBuffer text)
    {
        var source = text.Span;
        for (var i = 0; i < source.Length; i++)
        {
            var isEscape = source[i] == '%' && i + 2 < source.Length
                && char.IsAsciiHexDigit((char)source[i + 1]) && char.IsAsciiHexDigit((char)source[i + 2]);
            _form.Append(isEscape ? PercentEncodedSecretMatcher.DecodeHexByte(source[i + 1], source[i + 2]) : source[i]);
            i += isEscape ? 2 : 0;
        }

        text.Clear();
        text.Append(_form.Span);
        _form.Clear();
    }

    private void EmitJsonForms(ReadOnlySpan<byte> value)
    {
        foreach (var style in (ReadOnlySpan<JsonEscapeStyle>)[JsonEscapeStyle.Minimal, JsonEscapeStyle.Relaxed])
        {
            EmitJsonForm(value, style);
            // Also emit the double-escaped form, for JSON nested in a JSON string.
            using var escapedOnce = new PinnedByteBuffer();
            AppendJsonEscaped(escapedOnce, value, style);
            EmitJsonForm(escapedOnce.Span, style);
        }

        EmitJsonForm(value, JsonEscapeStyle.Slashes);
        EmitJsonForm(value, JsonEscapeStyle.AsciiLower);
        EmitJsonForm(value, JsonEscapeStyle.AsciiUpper);
        EmitJsonForm(value, JsonEscapeStyle.Html);
        EmitJsonForm(value, JsonEscapeStyle.HtmlLower);
    }

    private enum JsonEscapeStyle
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

    private void EmitJsonForm(ReadOnlySpan<byte> value, JsonEscapeStyle style)
    {
        AppendJsonEscaped(_form, value, style);
        EmitCurrentForm();
    }

    private static void AppendJsonEscaped(PinnedByteBuffer form, ReadOnlySpan<byte> value, JsonEscapeStyle style)
    {
        Span<char> units = stackalloc char[2];
        for (var i = 0; i < value.Length;)
        {
            if (value[i] < 0x80)
            {
                AppendJsonAsciiByte(form, value[i++], style);
                continue;
            }

            if (Rune.DecodeFromUtf8(value[i..], out var rune, out var used) != System.Buffers.OperationStatus.Done
                || style is JsonEscapeStyle.Minimal or JsonEscapeStyle.Slashes or JsonEscapeStyle.HtmlLower
                || (style == JsonEscapeStyle.Relaxed && rune.IsBmp))
            {
                form.Append(value.Slice(i, used));
                i += used;
                continue;
            }

            foreach (var unit in units[..rune.EncodeToUtf16(units)])
                AppendUnicodeEscape(form, unit, style != JsonEscapeStyle.AsciiLower);
            i += used;
        }
    }

    private static void AppendJsonAsciiByte(PinnedByteBuffer form, byte b, JsonEscapeStyle style)
    {
        var isHtml = style is JsonEscapeStyle.Html or JsonEscapeStyle.HtmlLower;
        var escaped = b switch
        {
            (byte)'\n' => 'n',
            (byte)'\r' => 'r',
            (byte)'\t' => 't',
            (byte)'\b' => 'b',
            (byte)'\f' => 'f',
            (byte)'\\' => '\\',
            (byte)'"' when style != JsonEscapeStyle.Html => '"',
            (byte)'/' when style == JsonEscapeStyle.Slashes => '/',
            _ => '\0',
        };
        if (escaped != '\0')
            form.Append((byte)'\\').Append((byte)escaped);
        else if (
            b < 0x20
            || b == 0x7F
            || (isHtml && b is (byte)'<' or (byte)'>' or (byte)'&')
            || (style == JsonEscapeStyle.Html && b is (byte)'"' or (byte)'\'' or (byte)'+' or (byte)'`')
        )
            AppendUnicodeEscape(form, (char)b, style is JsonEscapeStyle.Html or JsonEscapeStyle.AsciiUpper);
        else
            form.Append(b);
    }

    private static void AppendUnicodeEscape(PinnedByteBuffer form, char unit, bool isUpper)
    {
        form.Append((byte)'\\').Append((byte)'u');
        for (var shift = 12; shift >= 0; shift -= 4)
            form.Append(ToHexDigit((unit >> shift) & 15, isUpper));
    }

    /// <summary>Emits the secret as it is escaped in HTML, XML, shell words and SQL strings.</summary>
    private void EmitQuotedForms(ReadOnlySpan<byte> value)
    {
        foreach (var apostrophe in new[] { "'", "&#39;", "&apos;", "&#x27;" })
            EmitWithReplacements(value, ("&", "&amp;"), ("<", "&lt;"), (">", "&gt;"), ("\"", apostrophe == "'" ? "\"" : "&quot;"), ("'", apostrophe));
        EmitWithReplacements(value, ("&", "&amp;"), ("<", "&lt;"), (">", "&gt;"), ("\"", "&#34;"), ("'", "&#39;"));
        EmitWithReplacements(value, ("'", "'\\''"));
        EmitWithReplacements(value, ("'", "'\"'\"'"));
        EmitWithReplacements(value, ("'", "''"));
        foreach (var b in value)
        {
            if (
                b < 0x80
                && !char.IsAsciiLetterOrDigit((char)b)
                && b is not ((byte)'-' or (byte)'_' or (byte)'.' or (byte)'/' or (byte)':' or (byte)'@' or (byte)'%' or (byte)'+' or (byte)'=')
            )
                _form.Append((byte)'\\');
            _form.Append(b);
        }

        EmitCurrentForm();
    }

    private void EmitWithReplacements(ReadOnlySpan<byte> value, params ReadOnlySpan<(string From, string To)> replacements)
    {
        foreach (var b in value)
        {
            var isReplaced = false;
            foreach (var (from, to) in replacements)
                if (from[0] == b)
                {
                    _form.Append(Encoding.ASCII.GetBytes(to));
                    isReplaced = true;
                    break;
                }

            if (!isReplaced)
                _form.Append(b);
        }

        EmitCurrentForm();
    }

    /// <summary>Emits the secret as little-endian and big-endian UTF-16.</summary>
    private void EmitUtf16Forms(ReadOnlySpan<byte> value)
    {
        if (value.Length > MaxLengthForLongEncodings)
            return;
        Span<char> units = stackalloc char[2];
        foreach (var isBigEndian in (ReadOnlySpan<bool>)[false, true])
        {
            for (var i = 0; i < value.Length;)
            {
                _ = Rune.DecodeFromUtf8(value[i..], out var rune, out var used);
                i += used;
                foreach (var unit in units[..rune.EncodeToUtf16(units)])
                {
                    var (low, high) = ((byte)unit, (byte)(unit >> 8));
                    _form.Append(isBigEndian ? high : low).Append(isBigEndian ? low : high);
                }
            }

            EmitCurrentForm();
        }

        units.Clear();
    }
}
