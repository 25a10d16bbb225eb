using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Comments;

namespace Cavra.Actors.ApiHost.Tests.Comments;

[Collection(ApiCollection.Name)]
public sealed class CommentTests(ApiFixture fixture)
{
    private const string Path = "/api/v1/executions";

    [Fact]
    public async Task Written_IsReadByEverybody_AsItWasWritten()
    {
        var (tenant, path) = await Run();
        const string Text = "<b>full</b> again\n— see INC-4712, größer \u202E";

        var written = await tenant.Approver.Post(path, new { text = Text });

        written.Status.ShouldBe(201, written.Text);
        var read = (await tenant.Viewer.Get(path))["items"].EnumerateArray().ShouldHaveSingleItem();
        read.GetRawText().ShouldBe(written.Text);
        (read.GetProperty("author").GetString(), read.GetProperty("text").GetString()).ShouldBe(("anna", Text));
    }

    [Fact]
    public async Task Pages_AreOldestFirst()
    {
        var (tenant, path) = await Run();
        foreach (var text in new[] { "one", "two", "three" }) await tenant.Operator.Post(path, new { text });

        var first = await tenant.Viewer.Get(path + "?limit=2");
        var second = await tenant.Viewer.Get($"{path}?limit=2&cursor={first["next_cursor"]}");

        Texts(first).Concat(Texts(second)).ShouldBe(["one", "two", "three"]);
        second["next_cursor"].GetString().ShouldBeNull();
        (await tenant.Viewer.Get(path + "?cursor=%21")).ShouldName("cursor");
    }

    [Fact]
    public async Task BadInput_IsSaidByField_AndNothingIsKept()
    {
        var (tenant, path) = await Run();

        (await tenant.Operator.Post(path, new { })).ShouldName("text");
        (await tenant.Operator.Post(path, new { text = " \n" })).ShouldName("text");
        (await tenant.Operator.Post(path, new { text = new string('x', RunComment.MaxTextLength + 1) })).ShouldName("text");
        (await tenant.Operator.Post(path, new { text = "x", author = "somebody" })).ShouldName("author");
        (await tenant.Viewer.Post(path, new { text = "viewers read" })).ShouldBeProblem(403, "forbidden");
        (await tenant.Operator.Post($"{Path}/999999/comments", new { text = "x" })).ShouldBeProblem(404, "not_found");

        Texts(await tenant.Viewer.Get(path)).ShouldBeEmpty();
    }

    [Fact]
    public async Task Withdrawn_LosesItsTextForGood_AndTheFactStays()
    {
        var (tenant, path) = await Run();
        var id = (await tenant.Operator.Post(path, new { text = "wrong run, sorry" }))["comment_id"].GetString();

        (await tenant.Admin.Delete($"{path}/{id}")).ShouldBeProblem(403, "not_author");
        (await tenant.Operator.Delete($"{path}/cmt-none")).ShouldBeProblem(404, "not_found");
        var withdrawn = await tenant.Operator.Delete($"{path}/{id}");

        withdrawn.Status.ShouldBe(200, withdrawn.Text);
        var read = (await tenant.Viewer.Get(path))["items"][0];
        read.GetProperty("text").GetString().ShouldBeNull();
        read.GetProperty("author").GetString().ShouldBe("otto");
        read.GetProperty("withdrawn_at").GetString().ShouldNotBeNull();
        (await tenant.Operator.Delete($"{path}/{id}")).Text.ShouldBe(withdrawn.Text, "a repeat changes nothing");
        (await tenant.Host.Read("SELECT count(*)::text FROM run_comments WHERE comment LIKE 'wrong run%'")).ShouldBe("0");
    }

    [Fact]
    public async Task I8_EachChange_IsInTheAudit_WithoutTheText()
    {
        var (tenant, path) = await Run();
        var id = (await tenant.Operator.Post(path, new { text = "only said here" }))["comment_id"].GetString();
        await tenant.Operator.Delete($"{path}/{id}");

        var audit = await tenant.Auditor.Get("/api/v1/audit");

        audit["items"].EnumerateArray().Where(i => i.GetProperty("detail").GetString() == id).Select(i => i.GetProperty("action").GetString())
            .ShouldBe(["run.comment.withdraw", "run.comment"]);
        audit.Text.ShouldNotContain("only said here");
    }

    [Fact]
    public async Task I7_ASecretInAComment_IsMaskedBeforeItIsStored()
    {
        var (tenant, path) = await Run();

        var written = await tenant.Operator.Post(path, new { text = "log in with password=hunter2-and-more" });

        written["text"].GetString().ShouldBe("log in with password=***");
    }

    [Fact]
    public async Task A02_TheSameRequestTwice_IsOneComment()
    {
        var (tenant, path) = await Run();

        var answers = await Task.WhenAll(
            Enumerable.Range(0, 5).Select(_ => tenant.Operator.Post(path, new { text = "once" }, ("Idempotency-Key", "c-1"))));

        answers.Select(a => a.Text).Distinct().ShouldHaveSingleItem();
        Texts(await tenant.Viewer.Get(path)).ShouldBe(["once"]);
    }

    [Fact]
    public async Task RunWithManyComments_TakesNoMore()
    {
        var (tenant, path) = await Run();
        await fixture.Host.Execute($"""
            INSERT INTO run_comments (tenant_id, session_id, comment_id, author, created_at, comment)
            SELECT '{tenant.Name}', {path.Split('/')[4]}, 'cmt-' || n, 'otto', now(), 'n' FROM generate_series(1, {RunComment.MaxPerSession}) n
            """);

        (await tenant.Operator.Post(path, new { text = "one more" })).ShouldBeProblem(409, "too_many_comments");
    }

    private async Task<(Tenant Tenant, string Path)> Run()
    {
        var tenant = fixture.NewTenant();
        await tenant.HarmlessRunbook();
        return (tenant, $"{Path}/{await tenant.Start("rb-harmless")}/comments");
    }

    private static IEnumerable<string?> Texts(ApiAnswer page) => page["items"].EnumerateArray().Select(c => c.GetProperty("text").GetString());
}
