using Cavra.Actors.Cli.Runs;
using Cavra.Actors.Client.Models;

namespace Cavra.Actors.Cli.Tests.Runs;

public class LockTakeoverHintsTests
{
    [Theory]
    [InlineData("false", "run takeover 8 -r REASON")]
    [InlineData("true", "run takeover 8 -r REASON --confirm-ended")]
    public void FormatOffers_PausedHolder_NamesItAndTheCommand(string isUnknown, string command)
    {
        var json = $$"""{"takeover_offers":[{"held_by_session":7,"targets":["host:web-1"],"has_unknown_outcome":{{isUnknown}}}]}""";

        var lines = LockTakeoverHints.FormatOffers(8, new WhyView(JsonElement.Parse(json))).ToList();

        lines[0].ShouldStartWith("run 7 ");
        lines[1].ShouldEndWith(command);
    }
}
