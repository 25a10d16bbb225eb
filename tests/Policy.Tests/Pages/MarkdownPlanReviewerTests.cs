using Cavra.Actors.Policy.Pages;
using Cavra.Actors.Runbooks.Loading;

namespace Cavra.Actors.Policy.Tests.Pages;

public sealed class MarkdownPlanReviewerTests
{
    private const string Read = "\n\n```sh\nkubectl get pods\n```\n\n";

    [Theory]
    [InlineData("```sh\ndf -h\n```", "empty sandbox on the worker: line 7 (df)")]
    [InlineData("```sh\ncat /etc/hosts\n```", "empty sandbox on the worker: line 7 (cat)")]
    [InlineData("```sh\nkubectl describe node worker-3\n```", "exactly as written: line 7 (worker-3)")]
    [InlineData("```sh\nkubectl logs $pod\n```", "so a step may fail: line 7 ($pod)")]
    [InlineData("Adjust the namespace:" + Read, "exactly as written: line 9")]
    [InlineData("To free the slot, run:\n\n```sh\nkubectl delete job backup\n```", "applies: line 9 (kubectl delete job backup)")]
    [InlineData("```sh\n# timeout: 1h\nkubectl delete job backup\n```", "applies: line 8 (kubectl delete job backup)")]
    [InlineData("```sh\n# hosts: role=web\nservice web restart\n```\n\n```sh\n# rollback\n```", "whether each one applies: line 8")]
    [InlineData("```sh\nkubectl get pods -l \u201Capp\u201D\n```", "ordinary letters: line 7 (a curly quote (U+201C))")]
    [InlineData("Run `kubectl drain node` first." + Read, "plan: line 6 (kubectl drain node)")]
    [InlineData("```sql\nVACUUM;\n```" + Read, "not part of the plan: line 7 (VACUUM;)")]
    [InlineData("- Set the size:\n  ```yaml\n  size: 1\n  ```" + Read, "not part of the plan: line 8 (size: 1)")]
    [InlineData("1. A release is broken.\n2. A user is blocked.", "manual steps: line 6 (A release is broken)")]
    [InlineData("## Disable the alert\n\nUse the dashboard.\n\n## Check" + Read, "a run skips them: line 6 (Disable the alert)")]
    public void FindWarnings_UnconfirmedAssumption_IsReportedUntilThePageIsReviewed(string markdown, string warning)
    {
        MarkdownPlanReviewer.FindWarnings(CreatePage(markdown, "")).ShouldHaveSingleItem().Message.ShouldContain(warning);

        var reviewed = CreatePage(markdown, ", reviewed: true");
        MarkdownPlanReviewer.FindWarnings(reviewed).ShouldBeEmpty();
        RunbookLoader.Load(reviewed, RunbookFormat.Markdown).Problems.ShouldBeEmpty();
    }

    [Theory]
    [InlineData("```sh\nns=shop\n```\n\n```sh\nkubectl -n $ns logs <pod> | base64 -d\n```\n\n```text\nready\n```")]
    [InlineData("If it is stuck:\n\n```sh\nkubectl delete job backup\n```")]
    [InlineData("```sh run\nreboot worker-3\n```\n\n```sql ignore\nVACUUM;\n```")]
    [InlineData("```sh\n# hosts: web-1\nsudo du -sh /var/log\n```")]
    [InlineData("```sh\nkubectl cordon <node>\n```\n\n```sh\n# rollback\nkubectl uncordon <node>\n```")]
    public void FindWarnings_ClearPage_HasNone(string markdown) => MarkdownPlanReviewer.FindWarnings(CreatePage(markdown, "")).ShouldBeEmpty();

    [Fact]
    public void FindWarnings_SampleRunbooks_HaveNone()
    {
        var samples = Directory.GetFiles(RepositoryPaths.GetPath("runbooks"), "*.md");

        samples.ShouldNotBeEmpty();
        samples.SelectMany(file => MarkdownPlanReviewer.FindWarnings(File.ReadAllText(file))).ShouldBeEmpty();
    }

    private static string CreatePage(string markdown, string fields) =>
        $"---\nrunbook: {{id: rb-page, environments: [dev]{fields}}}\n---\n# Page\n\n{markdown}\n";
}
