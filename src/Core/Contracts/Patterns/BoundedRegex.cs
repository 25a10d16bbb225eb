using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Text.RegularExpressions;

namespace Cavra.Actors;

/// <summary>
/// A regular expression that limits the work of a search. The timeout of <see cref="Regex"/> limits elapsed time, so it also expires when the
/// machine is paused or overloaded. This class then searches again, until the search has really used the processor.
/// </summary>
/// <remarks>
/// A search that exceeds the limit throws <see cref="RegexMatchTimeoutException"/>, and is never reported as "no match". A fixed pattern that
/// takes linear time needs no limit: use <see cref="GeneratedRegexAttribute"/> with <see cref="Timeout.Infinite"/>.
/// </remarks>
public sealed class BoundedRegex
{
    private const int DefaultLimitMs = 1000;
    private const int MaxCachedPatterns = 32;
    private const int MaxRetries = 8;

    // With a timeout, the non-backtracking engine of .NET 10 misses matches that start after this position.
    private const int MaxNonBacktrackingLength = 100_000;

    // Interpreting starts faster than compiling, and few patterns are used this often.
    private const int SearchesBeforeCompiling = 20_000;

    // The first attempt does not measure processor time, which costs a system call. It is short, so that it adds little to the limit.
    private static readonly TimeSpan FirstAttemptTimeout = TimeSpan.FromMilliseconds(250);

    private static readonly ConcurrentDictionary<(string Pattern, RegexOptions Options, int LimitMs), BoundedRegex> Cache = new();

    private readonly TimeSpan _limit;
    private Regex _regex;
    private int _searchCount;

    /// <exception cref="ArgumentException">The pattern is invalid.</exception>
    public BoundedRegex(
        [StringSyntax(StringSyntaxAttribute.Regex, nameof(options))] string pattern,
        RegexOptions options = RegexOptions.None,
        int limitMs = DefaultLimitMs)
    {
        _regex = new Regex(pattern, options, FirstAttemptTimeout);
        _limit = TimeSpan.FromMilliseconds(limitMs);
    }

    /// <summary>Returns the expression for a pattern that is only known at run time. Recent ones are reused.</summary>
    public static BoundedRegex For(string pattern, RegexOptions options = RegexOptions.None, int limitMs = DefaultLimitMs)
    {
        if (Cache.TryGetValue((pattern, options, limitMs), out var cached))
            return cached;
        if (Cache.Count >= MaxCachedPatterns)
            Cache.Clear();
        return Cache[(pattern, options, limitMs)] = new(pattern, options, limitMs);
    }

    public bool IsMatch(string input) => IsMatch(input.AsSpan());

    public bool IsMatch(ReadOnlySpan<char> input) => ForLength(input.Length).Search(input, static (regex, text) => regex.IsMatch(text));

    public bool IsMatch(string input, int start) => ForLength(input.Length).Search(input, (regex, text) => regex.IsMatch(text, start));

    public Match Match(string input) => ForLength(input.Length).Search(input, static (regex, text) => regex.Match(text));

    public Match Match(string input, int start) => ForLength(input.Length).Search(input, (regex, text) => regex.Match(text, start));

    public Match Match(string input, int start, int length) =>
        ForLength(input.Length).Search(input, (regex, text) => regex.Match(text, start, length));

    public MatchCollection Matches(string input) => ForLength(input.Length).Search(input, static (regex, text) => Complete(regex.Matches(text)));

    public MatchCollection Matches(string input, int start) =>
        ForLength(input.Length).Search(input, (regex, text) => Complete(regex.Matches(text, start)));

    public int Count(string input) => ForLength(input.Length).Search(input, static (regex, text) => regex.Count(text));

    public string[] Split(string input) => ForLength(input.Length).Search(input, static (regex, text) => regex.Split(text));

    public string Replace(string input, string replacement, int count = -1) =>
        ForLength(input.Length).Search(input, (regex, text) => regex.Replace(text, replacement, count));

    /// <param name="evaluator">Called once for each match, even if the search is repeated.</param>
    public string Replace(string input, MatchEvaluator evaluator, int count = -1)
    {
        var replacements = new List<string>();
        return ForLength(input.Length).Search(input, (regex, text) =>
        {
            var index = 0;
            return regex.Replace(text, GetReplacement, count);

            string GetReplacement(Match match)
            {
                if (index == replacements.Count)
                    replacements.Add(evaluator(match));
                return replacements[index++];
            }
        });
    }

    public override string ToString() => _regex.ToString();

    // A collection searches while it is read, which would be outside the retries.
    private static MatchCollection Complete(MatchCollection matches)
    {
        _ = matches.Count;
        return matches;
    }

    private BoundedRegex ForLength(int length) => length >= MaxNonBacktrackingLength && _regex.Options.HasFlag(RegexOptions.NonBacktracking)
        ? For(_regex.ToString(), _regex.Options & ~RegexOptions.NonBacktracking, (int)_limit.TotalMilliseconds)
        : this;

    private TResult Search<TInput, TResult>(TInput input, Func<Regex, TInput, TResult> search)
        where TInput : allows ref struct
    {
        if (_searchCount < SearchesBeforeCompiling && Interlocked.Increment(ref _searchCount) == SearchesBeforeCompiling)
            _regex = Compile(FirstAttemptTimeout);
        try
        {
            return search(_regex, input);
        }
        catch (RegexMatchTimeoutException)
        {
            return SearchAgain(input, search);
        }
    }

    private TResult SearchAgain<TInput, TResult>(TInput input, Func<Regex, TInput, TResult> search)
        where TInput : allows ref struct
    {
        var work = TimeSpan.Zero;
        for (var retry = 1; ; retry++)
        {
            // The timeout doubles, so that a process that is stalled again and again still finishes.
            var regex = Compile(_limit * (1 << (retry - 1)));
            var before = Environment.CpuUsage.TotalTime;
            try
            {
                return search(regex, input);
            }
            catch (RegexMatchTimeoutException)
            {
                // Other threads count too, so a server that is busy with its own work does not add to it.
                work += Environment.CpuUsage.TotalTime - before;
                if (work >= _limit / 2 || retry == MaxRetries)
                    throw;
            }
        }
    }

    private Regex Compile(TimeSpan timeout) => new(_regex.ToString(), _regex.Options | RegexOptions.Compiled, timeout);
}
