using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace Cavra.Actors.SystemTests.Hosts;

/// <summary>What an approver expects to happen, judging only by the request.</summary>
internal sealed partial class ApprovalStatements(JsonNode approval)
{
    internal sealed record Call(int Step, string Host, string Command, bool IsRead, bool CanBeUndone);

    /// <summary>Lists every command on every host, in the stated order.</summary>
    internal List<Call> ListCalls()
    {
        var commands = approval["step_numbers"]!.AsArray().Select(number => (int)number!).Zip(approval["commands"]!.AsArray()).ToDictionary();
        var calls = (from step in approval["steps"]!.AsArray()
                     from host in step["hosts"]!.AsArray()
                     let number = (int)step["step_number"]!
                     let effect = step["effect"]!
                     let command = SelectCommand(commands[number]!, $"{host}")
                     select new Call(number, $"{host}", command, $"{effect["action"]}" == "read", $"{effect["reversal"]}" != "none")).ToList();
        var order = $"{approval["host_order"]}";
        if (order.StartsWith("Each host finishes", StringComparison.Ordinal))
            return [.. calls.GroupBy(call => call.Host).SelectMany(host => host)];
        if (calls.Exists(call => !call.IsRead && call.Step != calls[^1].Step))
            order.ShouldStartWith("Each step runs on all of its hosts before the next");
        return calls;
    }

    /// <summary>Returns what the request says that the failure of a call does.</summary>
    internal string DescribeFailure(Call call) => FailureRegex().Matches($"{approval["failure_effect"]}")
        .Single(sentence => !sentence.Groups["steps"].Success || sentence.Groups["steps"].Value.Split(" or ").Any(part => Names(part, call)))
        .Groups["action"].Value;

    /// <summary>Returns whether a list of steps, such as "the first and last steps", includes the call.</summary>
    internal bool Names(string text, Call call)
    {
        var parts = text.Split(" on ");
        if (parts.Length > 1 && !parts[1].Contains(call.Host, StringComparison.Ordinal))
            return false;
        if (parts[0].StartsWith("the ", StringComparison.Ordinal))
            return parts[0].Contains(FormatPosition(call), StringComparison.Ordinal);
        var ranges = parts[0].Split(' ', 2)[1].Split(", ").Select(range => range.Split(" to ").Select(int.Parse).ToList());
        return ranges.Any(range => range[0] <= call.Step && call.Step <= range[^1]);
    }

    private string FormatPosition(Call call)
    {
        var numbers = approval["steps"]!.AsArray().Select(step => (int)step!["step_number"]!).ToList();
        return call.Step == numbers[^1] ? "last" : "first second third fourth fifth sixth".Split()[numbers.IndexOf(call.Step)];
    }

    private static string SelectCommand(JsonNode command, string host)
    {
        if (command is JsonArray words)
            return string.Join(' ', words);
        var lines = $"{command}".Split('\n').ToList();
        var heading = lines.FindIndex(line => line.StartsWith("# on ", StringComparison.Ordinal) && line.Contains(host, StringComparison.Ordinal));
        return heading < 0 ? lines[^1] : lines[heading + 1];
    }

    [GeneratedRegex(@"A failure (of (?<steps>[^.]*?) )?(?<action>(ends|pauses|rolls) [^.]*)\.", RegexOptions.ExplicitCapture, 5000)]
    private static partial Regex FailureRegex();
}
