namespace Cavra.Actors.CommandAnalysis;

/// <summary>Recognizes the commands that print a log until someone stops them.</summary>
public static class FollowDetector
{
    /// <summary>Returns whether the text ends with one. A wait, such as <c>tail -f LOG | grep -m1 ready</c>, is a check instead.</summary>
    public static bool IsFollow(string text)
    {
        if (text.TrimEnd().EndsWith('&'))
            return false;
        var source = new TypedLine(text).Calls.LastOrDefault(call => !call.HasInput || !IsEndlessFilter(call));
        return source is { HasInput: false } && Follows(source);
    }

    private static bool Follows(TypedCall call) => call.Program switch
    {
        "tail" => HasOption(call.Arguments, "fF", "cns", "--follow") && !HasOption(call.Arguments, "", "", "--pid"),
        "journalctl" => HasOption(call.Arguments, "f", "ucgSUtTpoDiFMbn", "--follow"),
        "dmesg" => HasOption(call.Arguments, "wW", "lfFs", "--follow", "--follow-new"),
        "docker" or "docker-compose" or "podman" or "podman-compose" or "nerdctl" or "crictl" or "kubectl" or "oc" =>
            HasOption(call.Arguments.SkipWhile(word => word != "logs"), "f", "nlc", "--follow"),
        _ => false,
    };

    private static bool IsEndlessFilter(TypedCall call) => call.Program switch
    {
        "grep" or "egrep" or "fgrep" => !HasOption(call.Arguments, "mql", "efABC", "--max-count", "--quiet", "--silent", "--files-with-matches"),
        "awk" or "gawk" or "mawk" => !call.Arguments.Any(word => word.Contains("exit", StringComparison.Ordinal)),
        "sed" => !call.Arguments.Any(word => word.AsSpan().ContainsAny('q', 'Q')),
        "cat" or "cut" or "jq" or "nl" or "tr" or "uniq" => true,
        _ => false,
    };

    /// <param name="valueLetters">The options that take the rest of their word as a value, as in <c>-ufail2ban</c>.</param>
    private static bool HasOption(IEnumerable<string> arguments, string letters, string valueLetters, params string[] names) =>
        arguments.TakeWhile(word => word != "--").Any(word => word is ['-', not '-', ..]
            ? word.TakeWhile(letter => !valueLetters.Contains(letter, StringComparison.Ordinal)).Intersect(letters).Any()
            : word.Split('=') is [var name, ..] and not [_, "false"] && names.Contains(name, StringComparer.Ordinal));
}
