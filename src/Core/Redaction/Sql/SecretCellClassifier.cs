using System.Text.RegularExpressions;
using Cavra.Actors.Redaction.Settings;

namespace Cavra.Actors.Redaction.Sql;

/// <summary>Recognizes the password hashes and tokens in a database's rows, by their format and by the name of their column.</summary>
public static partial class SecretCellClassifier
{
    private const int MaxCheckedLength = 256;
    private const int MinLikelyLength = 6;
    private const int MinWordlessLength = 12;

    /// <summary>Returns the test for the values of a column, or of a setting whose name is in another column.</summary>
    public static Predicate<string> ForName(string table, string name)
    {
        var secrecy = SettingNameClassifier.Classify(name);
        // Names such as `hash` and `sid` mean a secret only in some tables.
        if (secrecy < Secrecy.Likely && GenericNameRegex().IsMatch(name) && CredentialTableRegex().IsMatch(table))
            secrecy = Secrecy.Likely;
        return value => IsSecret(secrecy, value.AsSpan(0, Math.Min(value.Length, MaxCheckedLength)));
    }

    private static bool IsSecret(Secrecy secrecy, ReadOnlySpan<char> value) => PasswordHashRegex().IsMatch(value) || secrecy switch
    {
        Secrecy.Certain => !SwitchRegex().IsMatch(value),
        Secrecy.Likely => value.Length >= MinLikelyLength && (value.ContainsAnyInRange('0', '9') || LongWordRegex().IsMatch(value)),
        Secrecy.Possible => value.Length >= MinWordlessLength && GeneratedTextRegex().IsMatch(value),
        _ => false,
    };

    [GeneratedRegex("""
        ^( \$(2[abxy]?|1|5|6|7|y|gy|P|H|S|A|apr1|argon2(i|d|id)|scrypt|pbkdf2[\w-]{0,12}|bcrypt-sha256|wp\$2y)\$ | SCRAM-SHA-\d{1,3}\$
         | (pbkdf2_sha\d{1,3}|argon2|bcrypt(_sha256)?|scrypt)\$ | (pbkdf2|scrypt):[\w:]{1,32}\$ | \{(S?SHA\d{0,3}|S?MD5|CRYPT|bcrypt|PBKDF2\w{0,8})\} )\S{16}
        | ^\*[0-9A-F]{40}$ | ^md5[0-9a-f]{32}$
        """, SpanPatterns.Options, Timeout.Infinite)]
    private static partial Regex PasswordHashRegex();

    [GeneratedRegex("^([!*01tfyn]?|true|false|yes|no|on|off)$", SpanPatterns.Options | RegexOptions.IgnoreCase, Timeout.Infinite)]
    private static partial Regex SwitchRegex();

    [GeneratedRegex("[A-Za-z]{16}", SpanPatterns.Options, Timeout.Infinite)]
    private static partial Regex LongWordRegex();

    [GeneratedRegex("(?=[A-Za-z]{0,15}[0-9])(?=[0-9]{0,15}[A-Za-z])[A-Za-z0-9]{16}", SpanPatterns.Options, Timeout.Infinite)]
    private static partial Regex GeneratedTextRegex();

    [GeneratedRegex("^(hash|digest|sid|authentication_string)$", SpanPatterns.Options | RegexOptions.IgnoreCase, Timeout.Infinite)]
    private static partial Regex GenericNameRegex();

    [GeneratedRegex("user|account|auth|login|credential|passw|token|session", SpanPatterns.Options | RegexOptions.IgnoreCase, Timeout.Infinite)]
    private static partial Regex CredentialTableRegex();
}
