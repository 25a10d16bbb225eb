using System.Text.RegularExpressions;

namespace Cavra.Actors.Redaction.Settings;

/// <summary>How likely a setting is to hold a secret.</summary>
internal enum Secrecy
{
    None,

    /// <summary>The value is a secret if it is long and looks generated, as for <c>MAILGUN_KEY</c>.</summary>
    Possible,

    /// <summary>The value is a secret if it mixes letters with digits or symbols, as for <c>PASSWORD_SHOP</c>.</summary>
    Likely,

    Certain,
}

/// <summary>Judges a setting by the words of its name, whether it is written as DB_PASSWORD, dbPassword or db.password.</summary>
internal static partial class SettingNameClassifier
{
    internal const int MaxNameLength = 128;

    /// <summary>Each name that can hold a secret contains one of these.</summary>
    internal const string Anchors = "pass|pw|secret|token|key|psk|salt|pepper|credential|community|auth|cookie|encrypt|_pin";

    private const string PasswordWord = "(pass_?(word|wd|phrase|code)|secret)";

    // Words that tell several secrets of one kind apart. Each repetition takes one digit, so that a number can match in only one way.
    private const string Instance =
        "(_?[0-9]|_(replica|primary|master|slave|prod|production|staging|dev|test|old|new|ro|rw|in|admin|root|value|plain|base64|b64|sha2))*";

    internal static Secrecy Classify(ReadOnlySpan<char> name)
    {
        if (name.Length > MaxNameLength || name is "PWD" or "OLDPWD" or "NOPASSWD") return Secrecy.None;
        // Logs repeat these two names so often that the patterns would slow them down.
        if (name is "key") return Secrecy.Possible;
        if (name is "password") return Secrecy.Certain;
        Span<char> buffer = stackalloc char[2 * name.Length];
        var secrecy = ClassifyWords(buffer[..WriteSnakeCase(name, buffer)]);
        buffer.Clear();
        return secrecy;
    }

    private static Secrecy ClassifyWords(ReadOnlySpan<char> words)
    {
        if (HarmlessRegex().IsMatch(words)) return Secrecy.None;
        if (CertainRegex().IsMatch(words)) return Secrecy.Certain;
        if (LikelyRegex().IsMatch(words)) return Secrecy.Likely;
        return PossibleRegex().IsMatch(words) ? Secrecy.Possible : Secrecy.None;
    }

    /// <summary>Writes each word in lowercase, after an underscore.</summary>
    private static int WriteSnakeCase(ReadOnlySpan<char> name, Span<char> words)
    {
        var length = 0;
        for (var i = 0; i < name.Length; i++)
        {
            if (!char.IsAsciiLetterOrDigit(name[i])) continue;
            var followsSeparator = i == 0 || !char.IsAsciiLetterOrDigit(name[i - 1]);
            var touchesLowercase = name[..i] is [.., >= 'a' and <= 'z'] || name[i..] is [_, >= 'a' and <= 'z', ..];
            if (followsSeparator || (char.IsAsciiLetterUpper(name[i]) && touchesLowercase)) words[length++] = '_';
            words[length++] = char.ToLowerInvariant(name[i]);
        }

        return length;
    }

    [GeneratedRegex("""
        _( ( \w{0,12}(file|path|dir|name) | url | uri | endpoint | (?<!secret_)ids? | arn | ref | type | length | len | size | bits | format | method
           | scheme | algo(rithm)?s? | ciphers? | policy | command | cmd | program | prompt | chat | query | attr(ibute)? | field | column | header
           | prefix | regexp? | pattern | maps? | timeout | ttl | lifetime | version | provider | class | user | host | server | fingerprint
           | encryption | authentication | checksum | bucket | at | time )
         | (proxy|fastcgi|uwsgi|scgi|grpc|memcached|first|second|single|multi|tests?)_pass(?<![a-z]_proxy_pass)
         | (existing|pull|tls)_secret
         | (pub|public|host|gpg|foreign|sort|partition|cache|idempotency|dedup|object|s3|row|lock|run|group|site|issue|sandbox|kms)_?key
         | (next|page|continuation|fencing)_token )$
        """, SpanPatterns.Options, Timeout.Infinite)]
    private static partial Regex HarmlessRegex();

    [GeneratedRegex($"""
        ( {PasswordWord} | [a-z0-9]_(pass|pw|token|credentials?|community) | pwd | psk | _skey
        | (db|bind|root|admin|user|auth|priv|key|store|smtp|ldap|sql|ftp|mail|control)(pass|pw) | (auth|api|access)token
        | (api|secret|access|private|_app|licen[sc]e|encryption|master|auth|authentication|shared|hmac|hash|jwt|nonce|logged_in|_des|wep)_?key
        | [a-z]_salt | passwordsalt | hexphrase | erlang_cookie | _(user|so|token|key|hsm)_pin ){Instance}$
        """, SpanPatterns.Options, Timeout.Infinite)]
    private static partial Regex CertainRegex();

    [GeneratedRegex($"""
        {PasswordWord}(_|$) | passwords | (?<!by|com)pass$ | _(pass|pwd?|psk|api_key)(_|[0-9]*$)
        | _(token|authtok|credentials?|community|salt|pepper|basic_auth)$
        """, SpanPatterns.Options, Timeout.Infinite)]
    private static partial Regex LikelyRegex();

    [GeneratedRegex($"(keys?|tokens?|secrets|salt|_auth|cookie|_encrypt|key_data){Instance}$ | _token_", SpanPatterns.Options, Timeout.Infinite)]
    private static partial Regex PossibleRegex();
}
