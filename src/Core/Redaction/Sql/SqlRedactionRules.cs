using System.Text.RegularExpressions;
using Cavra.Actors.Redaction.Rules;
using Cavra.Actors.Redaction.Settings;

namespace Cavra.Actors.Redaction.Sql;

/// <summary>Masks the argument of a hash function in output, such as a process list or a query log, if it is evidently a password.</summary>
internal static partial class SqlRedactionRules
{
    private const string Calls = @"md5\(|sha\(|sha1\(|sha2\(|sha256\(|sha512\(|digest\(|crypt\(|password\(";

    internal static IEnumerable<RedactionRule> CreateRules() =>
    [
        RedactionPatternParser.Parse("keyword", $@"(?i)\b(?:{Calls})[ ]{{0,4}}'([^'\r\n]+)") with { CheckContext = HashesPassword },
        RedactionPatternParser.Parse("keyword", $@"(?i)\b(?:{Calls})[ ]{{0,4}}""([^""\r\n]+)") with { CheckContext = HashesAssignedSecret },
    ];

    private static bool HashesPassword(ReadOnlySpan<byte> before) =>
        HashesAssignedSecret(before) || PasswordCallRegex().IsMatch(Encoding.Latin1.GetString(before));

    private static bool HashesAssignedSecret(ReadOnlySpan<byte> before) => AssignmentRegex().IsMatch(Encoding.Latin1.GetString(before));

    [GeneratedRegex("""
        (password|passwd|_pass|pwd|secret|token|credentials?|(api|access|secret|private|auth|session)_?key)["`]?\s{0,4}=\s{0,8}(\w{1,16}\(){1,4}$
        """, SpanPatterns.Options | RegexOptions.IgnoreCase, Timeout.Infinite)]
    private static partial Regex AssignmentRegex();

    [GeneratedRegex(@"(?<!function|def)[\s,(=](password|crypt)\($", SpanPatterns.Options | RegexOptions.IgnoreCase, Timeout.Infinite)]
    private static partial Regex PasswordCallRegex();
}
