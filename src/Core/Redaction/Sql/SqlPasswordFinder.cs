using System.Buffers;
using System.Text.RegularExpressions;
using Cavra.Actors.Redaction.Rules;
using Cavra.Actors.Redaction.Settings;

namespace Cavra.Actors.Redaction.Sql;

/// <summary>
/// Finds literal passwords in SQL: inside a hash function, among inserted values, and in statements about accounts. Hash functions also make
/// checksums and keys, so the column, the table and the look of the text decide.
/// </summary>
internal sealed partial class SqlPasswordFinder
{
    internal const string RuleId = "sql_password";

    private const RegexOptions Options = SpanPatterns.Options | RegexOptions.IgnoreCase;
    private const int MaxArgumentLength = 1024;
    private const int MaxContextLength = 160;

    private static readonly SearchValues<char> PasswordSymbols = SearchValues.Create("!@#$%^&*");

    private readonly string _text;
    private readonly List<SqlInsertedValue> _inserted;
    private readonly bool _isAboutAccounts;

    private SqlPasswordFinder(string text)
    {
        _text = SqlLiteralScanner.RemoveShellEscapes(text);
        _inserted = SqlLiteralScanner.ListInsertedValues(_text);
        _isAboutAccounts = AccountTableRegex().IsMatch(_text);
    }

    /// <summary>What a text must look like to count as a password.</summary>
    private enum Suspicion
    {
        /// <summary>Nothing does.</summary>
        None,

        /// <summary>It looks generated, or has the symbols of a strong password.</summary>
        Low,

        /// <summary>It is one word with letters and digits.</summary>
        Medium,

        /// <summary>It is anything but an address, a path or a separator.</summary>
        High,

        /// <summary>Every text does.</summary>
        Certain,
    }

    /// <param name="onlyCertain">Whether to report only what a function, keyword or column declares to be a password.</param>
    internal static IEnumerable<RedactionRuleMatch> Find(string text, bool onlyCertain = false)
    {
        if (StatementRegex().FindEnd(text) is not (> 0 and var start))
            return [];
        var finder = new SqlPasswordFinder(text);
        return finder.FindHashed(start, onlyCertain).Concat(finder.FindInserted()).Concat(finder.FindAssigned(start))
            .Select(literal => new RedactionRuleMatch(RuleId, literal.Start, literal.End));
    }

    /// <summary>Returns whether the text starts with a call of a hash function, which can be inside other calls.</summary>
    internal static bool StartsWithHashCall(string text) =>
        HashCallRegex().Match(text, 0, Math.Min(text.Length, MaxContextLength)) is { Success: true } call
        && text.Take(call.Index).All(c => char.IsAsciiLetterOrDigit(c) || c is '_' or '(' or '.');

    private IEnumerable<SqlLiteral> FindHashed(int start, bool onlyCertain)
    {
        var inserted = 0;
        for (var call = HashCallRegex().Match(_text, start); call.Success; call = call.NextMatch())
        {
            var open = call.Index + call.Length;
            var literals = new List<SqlLiteral>();
            var limit = Math.Min(_text.Length, open + MaxArgumentLength);
            var end = SqlLiteralScanner.FindItemEnd(_text, open, limit, literals);
            if (NumberRegex().IsMatch(_text.AsSpan(open..end)))
                literals.Add(new(open, end, MayBeName: false));
            if (literals.Count == 0)
                continue;
            while (inserted < _inserted.Count && _inserted[inserted].End <= call.Index)
                inserted++;
            var isInserted = inserted < _inserted.Count && _inserted[inserted].Start <= call.Index;
            var column = isInserted ? _inserted[inserted].Column : FindColumn(call.Index, end);
            var suspicion = call.Groups["password"].Success ? Suspicion.Certain : Judge(column, isInserted);
            if (onlyCertain && suspicion != Suspicion.Certain)
                continue;
            if (suspicion == Suspicion.Medium && !_isAboutAccounts)
                literals.RemoveAll(literal => KeyRegex().IsMatch(_text.AsSpan(literal.Start..literal.End)));
            foreach (var literal in literals.Where(literal => IsPassword(literal, suspicion)))
                yield return literal;
        }
    }

    /// <summary>Finds a plain password in a column that is named for one.</summary>
    private IEnumerable<SqlLiteral> FindInserted()
    {
        foreach (var value in _inserted.Where(value => value.Column is { } name && PasswordColumnRegex().IsMatch(name)))
        {
            var start = value.End - _text.AsSpan(value.Start..value.End).TrimStart().Length;
            if (start == value.End || SettingNameClassifier.Classify(value.Column) != Secrecy.Certain)
                continue;
            if (SqlLiteralScanner.TryReadLiteral(_text, start, value.End, out _) is { } literal && IsPassword(literal, Suspicion.Medium))
                yield return literal;
        }
    }

    /// <summary>Finds the forms of <c>IDENTIFIED BY</c> and <c>PASSWORD</c> that the keyword rules do not match.</summary>
    private IEnumerable<SqlLiteral> FindAssigned(int start)
    {
        for (var clause = AccountClauseRegex().Match(_text, Math.Max(0, start - MaxContextLength)); clause.Success; clause = clause.NextMatch())
        {
            var open = clause.Index + clause.Length;
            var found = SqlLiteralScanner.TryReadLiteral(_text, open, Math.Min(_text.Length, open + MaxArgumentLength), out _);
            if (found is { } literal && IsPassword(literal with { MayBeName = false }, Suspicion.Certain))
                yield return literal;
        }
    }

    /// <summary>Returns the column or variable that a call is assigned to or compared with, or null.</summary>
    private string? FindColumn(int callStart, int argumentEnd)
    {
        var before = ColumnBeforeRegex().Match(_text[Math.Max(0, callStart - MaxContextLength)..callStart]);
        var match = before.Success ? before : ColumnAfterRegex().Match(_text[argumentEnd..Math.Min(_text.Length, argumentEnd + MaxContextLength)]);
        return match.Success ? match.Groups["column"].Value : null;
    }

    private Suspicion Judge(string? column, bool isInserted) => column switch
    {
        null when !isInserted => Suspicion.Medium,
        null => _isAboutAccounts ? Suspicion.High : Suspicion.Low,
        _ when PasswordColumnRegex().IsMatch(column) => Suspicion.Certain,
        _ when OrdinaryColumnRegex().IsMatch(column) => Suspicion.None,
        _ when _isAboutAccounts => HashColumnRegex().IsMatch(column) ? Suspicion.High : Suspicion.Medium,
        _ => column.StartsWith('@') ? Suspicion.Medium : Suspicion.Low,
    };

    private bool IsPassword(SqlLiteral literal, Suspicion suspicion)
    {
        var value = _text[literal.Start..Math.Min(literal.End, literal.Start + MaxContextLength)];
        // A colon makes a variable of psql, and an arrow the key of a JSON value.
        var isReference = _text.AsSpan(0, literal.Start - 1).EndsWith(':') || _text.AsSpan(0, literal.Start - 1).TrimEnd(' ').EndsWith("->>");
        if (isReference || !value.Any(char.IsLetterOrDigit) || PlaceholderRegex().IsMatch(value))
            return false;
        if (literal.MayBeName && suspicion > Suspicion.Medium)
            suspicion = Suspicion.Medium;
        if (suspicion == Suspicion.Certain)
            return true;
        return !OrdinaryValueRegex().IsMatch(value) && suspicion switch
        {
            Suspicion.High => value.Length >= Redactor.MinSecretLength,
            Suspicion.Medium => LooksStrong(value) || (IsWord(value) && value.Any(char.IsAsciiDigit)),
            Suspicion.Low => LooksStrong(value),
            _ => false,
        };
    }

    private static bool IsWord(string value) => value.Length >= 6 && value.Any(char.IsLetter) && !value.Any(char.IsWhiteSpace);

    private static bool LooksStrong(string value)
    {
        var isMixed = value.Any(char.IsUpper) && value.Any(char.IsLower) && value.Any(char.IsAsciiDigit);
        return IsWord(value) && (isMixed || value.AsSpan().ContainsAny(PasswordSymbols) || GeneratedRunRegex().IsMatch(value));
    }

    [GeneratedRegex(@"\b(select|insert|replace|update|delete|merge|call|grant|create|alter)\s | \bset\s{1,8}(@|password\b)", Options, Timeout.Infinite)]
    private static partial Regex StatementRegex();

    [GeneratedRegex(@"\b((?<password>(old_)?password|(en)?crypt) | md5 | sha(1|2|224|256|384|512)? | digest | hmac) \s{0,8}\(", Options, Timeout.Infinite)]
    private static partial Regex HashCallRegex();

    [GeneratedRegex("""
        \bidentified\s{1,64}(with\s{1,64}[\w'`]{1,64}\s{1,64})?by\s{0,64}(?=['"])
        | \b(create|alter)\s{1,64}(user|role)\s[^;]{0,400}?\bpassword\s{0,64}(e(?=')|(?=['$]))
        """, Options, Timeout.Infinite)]
    private static partial Regex AccountClauseRegex();

    [GeneratedRegex("""
        (?<![\w@])(?<column>@?\w{1,64})["`)\s]{0,8}(:?=|<>|!=|\b(like|in)\b)\s{0,16}
        ((?>[\w.]{0,32}\(|('[^']{0,32}'|\w{1,32})\s{0,4}(\|\||,)|\w{1,32}\.)\s{0,4}){0,4}$
        """, Options, Timeout.Infinite)]
    private static partial Regex ColumnBeforeRegex();

    [GeneratedRegex("""^[^)]{0,64}\)[)\s]{0,16}(=|as\s)\s{0,8}(\w{1,32}\.)?["`]?(?<column>\w{1,64})""", Options, Timeout.Infinite)]
    private static partial Regex ColumnAfterRegex();

    [GeneratedRegex(
        "(?<!by|com)pass(?!port|enger|age|ed|ive) | pwd | (^|_|@)pw(_|$|hash) | crypted | authentication_string | credential | kennwort | senha | contrase",
        Options, Timeout.Infinite)]
    private static partial Regex PasswordColumnRegex();

    [GeneratedRegex(
        "sum | etag | finger | content | file | body | url | path | cache | slug | mail | avatar | name | version | dedup | idempot | (^|_)(uu|gu)?id$",
        Options, Timeout.Infinite)]
    private static partial Regex OrdinaryColumnRegex();

    [GeneratedRegex("^(hash|hashed|digest|pin|secret)$", Options, Timeout.Infinite)]
    private static partial Regex HashColumnRegex();

    [GeneratedRegex("""
        \b(from|into|update|join)\s{1,16}[\w."`]{0,64}(user|account|auth(?!or)|login|admin|member|credential|customer|staff|employee) | passw
        """, Options, Timeout.Infinite)]
    private static partial Regex AccountTableRegex();

    [GeneratedRegex(
        @"^(\\?\$([{(]|[a-z_]+$|(?-i:[A-Z][A-Z0-9_]*$)|[0-9]$) | \{\{ | <[\w -]+>$ | %s$ | (utf-?8|hex|base64|escape|md5|sha\d*|bf)$)",
        Options, Timeout.Infinite)]
    private static partial Regex PlaceholderRegex();

    [GeneratedRegex("""
        ^( [\w.+-]*@[\w-]+\.[a-z][a-z.]+ | (\w+:/)?/\S* | [\w./-]+\.[a-z]{2,4} | [0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}
         | \d{4}-\d\d-\d\d[\dTZ\ :.+-]* )$
        """, Options, Timeout.Infinite)]
    private static partial Regex OrdinaryValueRegex();

    [GeneratedRegex("(?=[a-z]{0,6}[0-9])(?=[0-9]{0,6}[a-z])[a-z0-9]{7}", Options, Timeout.Infinite)]
    private static partial Regex GeneratedRunRegex();

    /// <summary>A key such as <c>order-123</c>.</summary>
    [GeneratedRegex("^[a-z]{1,32}([-_:/][0-9]{1,18}){1,4}$", Options, Timeout.Infinite)]
    private static partial Regex KeyRegex();

    [GeneratedRegex("^[0-9]{4,32}$", Options, Timeout.Infinite)]
    private static partial Regex NumberRegex();
}
