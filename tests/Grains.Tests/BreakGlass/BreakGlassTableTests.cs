using Cavra.Actors.BreakGlass;
using Cavra.Actors.Domain.BreakGlass;
using Cavra.Actors.Testing.Documents;
using static Cavra.Actors.Grains.BreakGlass.BreakGlassGiven;

namespace Cavra.Actors.Grains.BreakGlass;

public class BreakGlassTableTests
{
    private static IEnumerable<(string Name, BreakGlassCommand Command)> Commands =>
    [
        ("ask, the same again", Ask()),
        ("ask for another", Ask("bg-2")),
        ("another admin confirms, or repeats it", Confirm()),
        ("who asked confirms", Confirm(Ada)),
        ("service account of who asked confirms", Confirm(Person("svc", "admin") with { Owner = "ada" })),
        ("a third admin confirms", Confirm(Person("anna", "admin"))),
        ("confirmed when its time is over", Confirm(at: T0.AddHours(3))),
        ("auditor reviews, or repeats it", Review()),
        ("auditor reviews in other words", new BreakGlassCommand.Review(Id, Audrey, "looked again", T0)),
        ("another auditor reviews", Review(Person("aldo", "auditor"))),
        ("who asked reviews", Review(Ada)),
        ("who confirmed reviews", Review(Adam)),
        ("tick in time", Tick(T0.AddMinutes(1))),
        ("tick at its end", Tick(End)),
        ("tick when the review is due", Tick(Due)),
    ];

    [Fact]
    public void EverySituation_EveryCommand_IsWhatThePageSays() =>
        GeneratedDocument.Difference("tests/Grains.Tests/Snapshots/break-glass-states.md", Page()).ShouldBeNull();

    [Fact]
    public void OpenReview_BlocksTheNextOne_UntilItIsClosed()
    {
        foreach (var (name, items) in Situations.Where(s => s.Items.Values.Any(i => i.ReviewOpen)))
            BreakGlassMachine.Decide(items, Ask("bg-2")).Refusal!.Code.ShouldBe("review_open", name);
        BreakGlassMachine.Decide(None.After(Ask(), Confirm(), Review()), Ask("bg-2")).Change.ShouldBe(BreakGlassChange.Requested);
        BreakGlassMachine.Decide(None.After(Ask(), Tick(End)), Ask("bg-2")).Change.ShouldBe(BreakGlassChange.Requested, "it was never in force");
    }

    [Fact]
    public void Time_IsAtMostFourHours_AndTheReviewDueADayAfterItCameIntoForce()
    {
        var item = None.After(Ask(hours: 99), Confirm(at: T0.AddMinutes(30)))[Id];
        item.ExpiresAt.ShouldBe(T0.AddMinutes(30).AddHours(4));
        item.ReviewDueAt.ShouldBe(T0.AddMinutes(30).AddHours(24));
        item.At(item.ExpiresAt.AddMilliseconds(-1)).State.ShouldBe(BreakGlassState.Active);
        item.At(item.ExpiresAt).State.ShouldBe(BreakGlassState.Expired, "over, also before anyone has noted it");
    }

    private static string Page()
    {
        var page = new StringBuilder("# Break-glass: every situation and command\n\n");
        page.Append(
            "Made by `BreakGlassTableTests` from `src/Core/Domain/BreakGlass/BreakGlassMachine`; do not edit (set `CAVRA_WRITE_DOCS=1` and run the test).\n"
        );
        page.Append("It is asked for two hours. A cell names the change, then the state afterwards; `-` changes nothing; a code is a refusal.\n");
        foreach (var (situation, items) in Situations)
        {
            page.Append($"\n## {situation}\n\n| command | change | state after |\n|---|---|---|\n");
            foreach (var (name, command) in Commands)
            {
                var decision = BreakGlassMachine.Decide(items, command);
                var after = decision.After ?? items.GetValueOrDefault(command.Id);
                var cell = decision.Refusal is { } refusal ? $"refused `{refusal.Code}`" : decision.Change?.ToString() ?? "-";
                page.Append($"| {name} | {cell} | {(after is null ? "none" : $"`{after.State.ToString().ToLowerInvariant()}`")} |\n");
            }
        }

        return page.ToString();
    }
}
