using Cavra.Actors.Domain.Sessions.Machine;
using static Cavra.Actors.Domain.Tests.Sessions.SessionTestData;

namespace Cavra.Actors.Domain.Tests.Sessions;

public sealed class HostOrderFormatterTests
{
    /// <param name="steps">For each step, the number of its first copy and one letter for each host.</param>
    /// <param name="expected">What the approval of the first step says.</param>
    [Theory]
    [InlineData("1a 2a 1b 2b", "each host finishes steps 1, 2")]
    [InlineData("1ab 2ab 1c 2c", "each batch of hosts finishes steps 1, 2")]
    [InlineData("1a 1b 3a 3b 1c 3c", "each batch of hosts finishes steps 1, 3")]
    [InlineData("1a 1b 3a 3b", "each step runs on all of its hosts")]
    [InlineData("1a 1b 3a 4a 3b 4b", "outside a rolling update, each step runs on all")]
    [InlineData("1a 1b", null)]
    [InlineData("1a 2b", null)]
    public void Statement_FollowsThePlannedOrder(string steps, string? expected)
    {
        var plan = Plan([.. steps.Split().Select(
            (text, index) => Step(index + 1) with { Repeat = new(text[0] - '0', [.. text.Skip(1).Select(host => $"{host}")]) })]);

        HostOrderFormatter.Format(plan, [plan.Steps[0]]).ShouldMention(expected);
    }
}
