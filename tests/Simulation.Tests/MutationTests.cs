namespace Cavra.Actors.Simulation;

/// <summary>
/// Checks that the mutation patches (deliberate bugs) apply to the current code. Checking that the simulator detects each one takes
/// minutes, so the nightly job does that with <c>./cavra simulate --mutations</c>.
/// </summary>
public class MutationTests
{
    public static TheoryData<string> Names => [.. LoadMutations().Select(m => m.Name)];

    [Fact]
    public void Mutations_All_AreAtLeast25WithUniqueDescriptions()
    {
        var mutations = LoadMutations();
        mutations.Count.ShouldBeGreaterThanOrEqualTo(25);
        mutations.Select(m => m.Description).Distinct().Count().ShouldBe(mutations.Count);
    }

    [Theory]
    [MemberData(nameof(Names))]
    public void Apply_EachMutation_ChangesCurrentSource(string name)
    {
        var mutation = LoadMutations().Single(m => m.Name == name);

        var changed = mutation.ApplyToFiles(ReadSourceFile);

        foreach (var (path, text) in changed) text.ShouldNotBe(ReadSourceFile(path));
    }

    [Fact]
    public void Apply_ContextMissingOrAmbiguous_Throws()
    {
        var mutation = MutationPatch.Parse("gone", "breaks nothing\n--- a/x.cs\n+++ b/x.cs\n@@ -1,2 +1,2 @@\n one\n-two\n+three\n");

        mutation.ApplyToFiles(_ => "zero\none\ntwo\nfour")["x.cs"].ShouldBe("zero\none\nthree\nfour");
        Should.Throw<MutationException>(() => mutation.ApplyToFiles(_ => "one\n2")).Message.ShouldContain("does not apply to x.cs");
        Should.Throw<MutationException>(() => mutation.ApplyToFiles(_ => "one\ntwo\none\ntwo")).Message.ShouldContain("twice");
    }

    [Fact]
    public void MutationTable_PartialRun_KeepsOtherRowsAndDropsDeletedMutations()
    {
        const string Page = "before\n<!-- mutations: written by CAVRA_WRITE_DOCS=1 ./cavra simulate --mutations -->\n\n"
            + "| Deliberate bug | Found by | Seeds |\n|---|---|---|\n| as it was (`kept`) | I2 | 4 |\n| as it was (`run`) | | not measured yet |\n| as it was (`gone`) | I1 | 1 |\n"
            + "\n<!-- end of mutations -->\nafter";
        MutationPatch CreateMutation(string name) => MutationPatch.Parse(name, $"breaks {name}\n--- a/x.cs\n+++ b/x.cs\n@@ -1 +1 @@\n-two\n+three\n");

        var table = MutationResultsTable.Parse(Page);
        table.SetResult("run", "I6", 17, 10_000, "abc1234");
        table.SetResult("missed", "nothing", null, 10_000, "abc1234");
        var page = table.RenderDocument([CreateMutation("kept"), CreateMutation("run"), CreateMutation("missed"), CreateMutation("new")]);

        page.ShouldStartWith("before\n");
        page.ShouldEndWith("-->\nafter");
        page.ShouldContain(
            "| breaks kept (`kept`) | I2 | 4 |  |\n| breaks run (`run`) | I6 | 17 | abc1234 |\n| breaks missed (`missed`) |  | not found (10000) | abc1234 |\n| breaks new (`new`) |  | not measured yet |  |\n\n"
        );
        page.ShouldNotContain("gone");
        MutationResultsTable.Parse(page).RenderDocument([CreateMutation("kept"), CreateMutation("run"), CreateMutation("missed"), CreateMutation("new")]).ShouldBe(page);
    }

    private static IReadOnlyList<MutationPatch> LoadMutations() => MutationPatch.LoadAll(Path.Combine(RepositoryRoot, "tests", "Simulation.Tests", "Mutations"));

    private static string ReadSourceFile(string path) => File.ReadAllText(Path.Combine(RepositoryRoot, path));

    private static string RepositoryRoot { get; } = SourceRootLocator.FindRoot();
}
