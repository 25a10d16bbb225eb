using System.Buffers;
using System.Buffers.Text;

namespace Cavra.Actors.Redaction.Rules;

/// <summary>
/// Redaction rules for passwords in Redis, PostgreSQL, netrc and Docker files and responses, and for private keys that lack their BEGIN
/// line.
/// </summary>
internal static class CredentialFileRedactionRules
{
    private const string RedisKeywords = "requirepass|masterauth|primaryauth";
    private const string Base64Lines = @"[A-Za-z0-9+/=\r\n]*";

    private static readonly SearchValues<byte> Separators = SearchValues.Create(" \t\r\n\"'"u8);
    private static readonly SearchValues<byte> HostBytes =
        SearchValues.Create("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-*/"u8);
    private static readonly SearchValues<byte> HexBytes = SearchValues.Create("0123456789abcdefABCDEF"u8);

    // Words that follow "password" in messages and in PAM configuration, and so are not secrets.
    private static readonly HashSet<string> NonSecretTerms = new(
        ("authentication changed change checked expired expires expiry failed failure for from incorrect invalid is has must not "
            + "policy prompt required reset set updated was wrong mismatch accepted rejected and or to in of file include "
            + "optional requisite sufficient").Split(' '),
        StringComparer.OrdinalIgnoreCase);

    internal static IEnumerable<RedactionRule> CreateRules() =>
        [.. CreateRedisRules(), .. CreateNetrcRules(), CreatePgpassRule(), CreateDockerAuthRule(), .. CreatePrivateKeyRules()];

    private static IEnumerable<RedactionRule> CreateRedisRules() =>
    [
        CreateKeywordRule($@"(?i)(?:{RedisKeywords})[ \t]{{0,8}}[=:]{{0,1}}[ \t]{{0,8}}""([^""\r\n]+)") with { CheckValue = IsQuotedValue },
        CreateKeywordRule($@"(?i)(?:{RedisKeywords})[ \t]{{0,8}}[=:]{{0,1}}[ \t]{{0,8}}'([^'\r\n]+)") with { CheckValue = IsQuotedValue },
        CreateKeywordRule($@"(?i)(?:{RedisKeywords})[ \t=:]{{1,8}}([^\s""']+)") with { MayBeMessage = true },
        CreateKeywordRule(@"(?:sentinel auth-pass )[^\s]{1,128}[ \t]{1,8}[""']{0,1}([^\s""']+)"),
        // Match `CONFIG GET` output in its piped, wire protocol, terminal, and CSV, JSON or RESP3 map formats.
        CreateKeywordRule($@"(?:{RedisKeywords})\r{{0,1}}\n([^\r\n]+)") with { CheckContext = IsRedisReplyLine },
        CreateKeywordRule($@"(?:{RedisKeywords})\r\n\$[0-9]{{1,4}}\r\n([^\r\n]+)"),
        CreateKeywordRule($@"(?:{RedisKeywords})""\r{{0,1}}\n[ ]{{0,8}}[0-9]{{1,4}}\) ""([^""\r\n][^\r\n]*)"),
        CreateKeywordRule($@"(?:{RedisKeywords})\\{{0,3}}[""'][ ]{{0,1}}[,:=]>{{0,1}}\s{{0,16}}\\{{0,3}}[""']([^""'\r\n]+)"),
    ];

    private static IEnumerable<RedactionRule> CreateNetrcRules() =>
    [
        CreateKeywordRule(
            @"\b(?:password)[ \t]{1,16}([^\s""]+)") with { CheckContext = FollowsNetrcEntry, CheckValue = (value, _) => !IsMessageWord(value) },
        CreateKeywordRule(@"\b(?:password)[ \t]{1,16}""([^""\r\n]+)") with { CheckContext = FollowsNetrcEntry },
        // Match a password line without its netrc entry, as printed by `grep password ~/.netrc`.
        CreateKeywordRule(@"(?:password)[ \t]{1,16}([^\s]+)") with
        {
            CheckContext = before => before[..^"password".Length].TrimEnd(" \t"u8) is [] or [.., (byte)'\n'],
            CheckValue = (value, next) => next is (byte)'\n' or (byte)'\r' or 0 && !IsMessageWord(value),
        },
    ];

    /// <summary>
    /// Creates the rule for <c>HOST:PORT:DATABASE:USER:PASSWORD</c> lines. The anchor is the port's last character, the colon and the
    /// database name's first character.
    /// </summary>
    private static RedactionRule CreatePgpassRule() =>
        RedactionPatternParser.Parse("pgpass", @"(?i)(?:any)[\w.-]{0,63}:[A-Za-z_*][\w.@-]{0,127}:([^\s:][^\r\n]*)") with
        {
            Anchors = [.. from port in "0123456789*" from name in "abcdefghijklmnopqrstuvwxyz_*" select new[] { (byte)port, (byte)':', (byte)name }],
            CheckContext = FollowsHostAndPort,
        };

    private static RedactionRule CreateDockerAuthRule() =>
        CreateKeywordRule(
            @"(?:auth)\\{0,3}[""']{0,1}[ \t]{0,4}[:=][ \t]{0,8}\\{0,3}[""']{0,1}([A-Za-z0-9+/=]+)") with
        { CheckValue = IsBase64UserAndPassword };

    private static IEnumerable<RedactionRule> CreatePrivateKeyRules() =>
    [
        // Match the base64-encoded leading bytes of OpenSSH, SEC 1, PKCS #1 and PKCS #8 private keys. Certificates and public keys start
        // differently.
        CreatePrivateKeyRule(
            $"(?:b3BlbnNzaC1rZXktdjE|MHcCAQEE|MHQCAQEE|MIGkAgEBBD|MIHcAgEBBE|MC4CAQAwBQYDK2V|MIGHAgEAMBMG|MIG2AgEAMBAG|MIHuAgEAMBAG){Base64Lines}"),
        CreatePrivateKeyRule($"(?:MII)[A-Za-z0-9+/]{{3}}IBAAK[BC]{Base64Lines}"),
        CreatePrivateKeyRule($"(?:MII)[A-Za-z0-9+/]{{3}}IBADANBgkq{Base64Lines}"),
        new()
        {
            Id = BuiltInRedactionRules.PrivateKey,
            Anchors = [.. BuiltInRedactionRules.KeyKinds.Append("PGP ").Select(kind => Encoding.ASCII.GetBytes($"-----END {kind}PRIVATE KEY"))],
            MaskFrom = 0,
            EndsKeyBody = true,
        },
    ];

    private static RedactionRule CreateKeywordRule(string pattern) => RedactionPatternParser.Parse("keyword", pattern);

    private static RedactionRule CreatePrivateKeyRule(string pattern) => RedactionPatternParser.Parse(BuiltInRedactionRules.PrivateKey, pattern);

    /// <summary>Returns whether the match is a quoted value rather than the text after the closing quote of <c>"requirepass"</c>.</summary>
    private static bool IsQuotedValue(ReadOnlySpan<byte> value, byte next) =>
        next is (byte)'"' or (byte)'\'' or 0 && value[0] != ' ' && value.ContainsAnyExcept(",: \\"u8);

    private static bool IsRedisReplyLine(ReadOnlySpan<byte> before)
    {
        var lineStart = before.LastIndexOf((byte)'\n') + 1;
        // Skip the wire protocol, in which lines end in CRLF and the next line is a length rather than the password.
        return !before[lineStart..].ContainsAnyExceptInRange((byte)'a', (byte)'z')
            && before[..lineStart] is not [.., (byte)'$', _, _, (byte)'\r', (byte)'\n'];
    }

    private static bool IsMessageWord(ReadOnlySpan<byte> value)
    {
        var word = value.TrimEnd(".,;:!?)"u8);
        return word.IsEmpty || word is [(byte)'='] || NonSecretTerms.Contains(Encoding.UTF8.GetString(word));
    }

    private static bool FollowsNetrcEntry(ReadOnlySpan<byte> before)
    {
        var rest = before[..^"password".Length];
        if (rest is not [.., (byte)' ' or (byte)'\t' or (byte)'\n']) return false;
        PopLastWord(ref rest);
        var keyword = PopLastWord(ref rest);
        if (!keyword.SequenceEqual("login"u8) && !keyword.SequenceEqual("machine"u8) && !keyword.SequenceEqual("account"u8)) return false;
        if (rest.TrimEnd(" \t"u8) is [] or [.., (byte)'\n' or (byte)'"' or (byte)'\''] || PopLastWord(ref rest).EndsWith("default"u8)) return true;
        var earlier = PopLastWord(ref rest);
        // If no text remains, the entry may start before the retained context, so assume that it is a netrc entry.
        return earlier.EndsWith("machine"u8) || earlier.SequenceEqual("login"u8) || (rest.IsEmpty && before.Length == RedactionStream.ContextLength);
    }

    private static ReadOnlySpan<byte> PopLastWord(scoped ref ReadOnlySpan<byte> text)
    {
        var trimmed = text.TrimEnd(" \t\r\n"u8);
        var start = trimmed.LastIndexOfAny(Separators) + 1;
        text = trimmed[..start];
        return trimmed[start..];
    }

    private static bool FollowsHostAndPort(ReadOnlySpan<byte> before)
    {
        var (fields, database) = (before.Length - ":d".Length, before[^1]);
        var colon = before[..fields].LastIndexOfAnyExceptInRange((byte)'0', (byte)'9');
        if (before[fields - 1] == '*') colon = fields - 2;
        if (colon < 1 || before[colon] != ':') return false;
        var port = before[(colon + 1)..fields];
        var hostStart = before[..colon].LastIndexOfAnyExcept(HostBytes) + 1;
        var host = before[hostStart..colon];
        if (host.IsEmpty || !IsPgpassLineStart(before[..hostStart])) return false;
        if (port is [(byte)'*'] || port.EndsWith("5432"u8) || port is [(byte)'5' or (byte)'6', (byte)'4', (byte)'3', _]) return true;
        // With another port, exclude IPv6 addresses and the FILE:LINE:LEVEL:LOGGER:MESSAGE lines of grep -n.
        var isHexGroup = host.Length is 3 or 4 && !host.ContainsAnyExcept(HexBytes);
        return port.Length is 4 or 5 && !isHexGroup && !host.EndsWith(".log"u8) && !char.IsAsciiLetterUpper((char)database);
    }

    /// <summary>Returns whether the position is at the start of a line, or follows the file name or line number that grep prints.</summary>
    private static bool IsPgpassLineStart(ReadOnlySpan<byte> before)
    {
        var prefix = before[(before.LastIndexOfAny(Separators) + 1)..];
        return prefix is [] or [(byte)'+' or (byte)'#'] || prefix.IndexOf("pgpass"u8) >= 0
            || (prefix.Length <= "999:".Length && prefix[^1] == ':' && !prefix[..^1].ContainsAnyExceptInRange((byte)'0', (byte)'9'));
    }

    /// <summary>Returns whether the value is a base64-encoded <c>USER:PASSWORD</c> pair.</summary>
    private static bool IsBase64UserAndPassword(ReadOnlySpan<byte> value, byte next)
    {
        Span<byte> decoded = stackalloc byte[RedactionRule.MaxCheckedValueLength];
        Base64.DecodeFromUtf8(value[..(value.Length / 4 * 4)], decoded, out _, out var length);
        var login = decoded[..length];
        var colon = login.IndexOf((byte)':');
        var isLogin = length > "a:b".Length && colon >= 0 && !login[..colon].ContainsAnyExceptInRange((byte)'!', (byte)'~')
            && System.Text.Unicode.Utf8.IsValid(next == 0 ? login[..colon] : login);
        decoded.Clear();
        return isLogin;
    }
}
