namespace Cavra.Actors.Simulation;

/// <summary>
/// Checks that the mutation patches (deliberate bugs) apply to the current code. Checking that the simulator detects each one takes
/// minutes, so the nightly job does that with <c>./cavra simulate --mutations</c>.
/// </summary>
public class MutationTests
{
    public static TheoryData<string> Names => [.. All().Select(m => m.Name)];

    [Fact]
    public void ThereAreEnoughOfThem_EachSaysWhatItBreaks()
    {
        var all = All();
        all.Count.ShouldBeGreaterThanOrEqualTo(25);
        all.Select(m => m.Breaks).Distinct().Count().ShouldBe(all.Count);
    }

    [Theory]
    [MemberData(nameof(Names))]
    public void Mutation_AppliesToTheCodeAsItIs(string name)
    {
        var mutation = All().Single(m => m.Name == name);

        var changed = mutation.Apply(Source);

        foreach (var (path, text) in changed) text.ShouldNotBe(Source(path));
    }

    [Fact]
    public void APlaceThatIsGone_IsSaidLoudly()
    {
        var mutation = Mutation.Parse("gone", "breaks nothing\n--- a/x.cs\n+++ b/x.cs\n@@ -1,2 +1,2 @@\n one\n-two\n+three\n");

        mutation.Apply(_ => "zero\none\ntwo\nfour")["x.cs"].ShouldBe("zero\none\nthree\nfour");
        Should.Throw<MutationException>(() => mutation.Apply(_ => "one\n2")).Message.ShouldContain("does not apply to x.cs");
        Should.Throw<MutationException>(() => mutation.Apply(_ => "one\ntwo\none\ntwo")).Message.ShouldContain("twice");
    }

    [Fact]
    public void TheTable_KeepsTheRowsOfBugsThatWereNotRun_AndLosesThoseThatAreGone()
    {
        const string Page = "before\n<!-- mutations: written by CAVRA_WRITE_DOCS=1 ./cavra simulate --mutations -->\n\n"
            + "| Deliberate bug | Found by | Seeds |\n|---|---|---|\n| as it was (`kept`) | I2 | 4 |\n| as it was (`run`) | | not measured yet |\n| as it was (`gone`) | I1 | 1 |\n"
            + "\n<!-- end of mutations -->\nafter";
        Mutation Named(string name) => Mutation.Parse(name, $"breaks {name}\n--- a/x.cs\n+++ b/x.cs\n@@ -1 +1 @@\n-two\n+three\n");

        var table = MutationTable.Read(Page);
        table.Set("run", "I6", 17, 10_000, "abc1234");
        table.Set("missed", "nothing", null, 10_000, "abc1234");
        var page = table.Document([Named("kept"), Named("run"), Named("missed"), Named("new")]);

        page.ShouldStartWith("before\n");
        page.ShouldEndWith("-->\nafter");
        page.ShouldContain(
            "| breaks kept (`kept`) | I2 | 4 |  |\n| breaks run (`run`) | I6 | 17 | abc1234 |\n| breaks missed (`missed`) |  | not found (10000) | abc1234 |\n| breaks new (`new`) |  | not measured yet |  |\n\n"
        );
        page.ShouldNotContain("gone");
        MutationTable.Read(page).Document([Named("kept"), Named("run"), Named("missed"), Named("new")]).ShouldBe(page);
    }

    private static IReadOnlyList<Mutation> All() => Mutation.All(Path.Combine(Home, "tests", "Simulation.Tests", "Mutations"));

    private static string Source(string path) => File.ReadAllText(Path.Combine(Home, path));

    private static string Home { get; } = SourceTree.Find();
}
