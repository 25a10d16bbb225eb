using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Comments;

namespace Cavra.Actors.ApiHost.Tests.Comments;

[Collection(ApiCollection.Name)]
public sealed class CommentEndpointsTests(ApiFixture fixture)
{
    private const string BasePath = "/api/v1/executions";

    [Fact]
    public async Task AddComment_SpecialCharacters_IsReturnedVerbatimToViewers()
    {
        var (tenant, path) = await StartSessionForCommentsAsync();
        const string Text = "<b>full</b> again\n— see INC-4712, größer \u202E";

        var written = await tenant.Approver.PostAsync(path, new { text = Text });

        written.Status.ShouldBe(201, written.Text);
        var read = (await tenant.Viewer.GetAsync(path))["items"].EnumerateArray().ShouldHaveSingleItem();
        read.GetRawText().ShouldBe(written.Text);
        (read.GetProperty("author").GetString(), read.GetProperty("text").GetString()).ShouldBe(("anna", Text));
    }

    [Fact]
    public async Task ListComments_MultiplePages_ReturnsOldestFirst()
    {
        var (tenant, path) = await StartSessionForCommentsAsync();
        foreach (var text in new[] { "one", "two", "three" }) await tenant.Operator.PostAsync(path, new { text });

        var first = await tenant.Viewer.GetAsync(path + "?limit=2");
        var second = await tenant.Viewer.GetAsync($"{path}?limit=2&cursor={first["next_cursor"]}");

        GetCommentTexts(first).Concat(GetCommentTexts(second)).ShouldBe(["one", "two", "three"]);
        second["next_cursor"].GetString().ShouldBeNull();
        (await tenant.Viewer.GetAsync(path + "?cursor=%21")).ShouldHaveFieldError("cursor");
    }

    [Fact]
    public async Task AddComment_InvalidRequest_IsRejectedAndStoresNothing()
    {
        var (tenant, path) = await StartSessionForCommentsAsync();

        (await tenant.Operator.PostAsync(path, new { })).ShouldHaveFieldError("text");
        (await tenant.Operator.PostAsync(path, new { text = " \n" })).ShouldHaveFieldError("text");
        (await tenant.Operator.PostAsync(path, new { text = new string('x', RunComment.MaxTextLength + 1) })).ShouldHaveFieldError("text");
        (await tenant.Operator.PostAsync(path, new { text = "x", author = "somebody" })).ShouldHaveFieldError("author");
        (await tenant.Viewer.PostAsync(path, new { text = "viewers read" })).ShouldBeProblem(403, "forbidden");
        (await tenant.Operator.PostAsync($"{BasePath}/999999/comments", new { text = "x" })).ShouldBeProblem(404, "not_found");

        GetCommentTexts(await tenant.Viewer.GetAsync(path)).ShouldBeEmpty();
    }

    [Fact]
    public async Task WithdrawComment_ByAuthor_DeletesTextAndKeepsEntry()
    {
        var (tenant, path) = await StartSessionForCommentsAsync();
        var id = (await tenant.Operator.PostAsync(path, new { text = "wrong run, sorry" }))["comment_id"].GetString();

        (await tenant.Admin.DeleteAsync($"{path}/{id}")).ShouldBeProblem(403, "not_author");
        (await tenant.Operator.DeleteAsync($"{path}/cmt-none")).ShouldBeProblem(404, "not_found");
        var withdrawn = await tenant.Operator.DeleteAsync($"{path}/{id}");

        withdrawn.Status.ShouldBe(200, withdrawn.Text);
        var read = (await tenant.Viewer.GetAsync(path))["items"][0];
        read.GetProperty("text").GetString().ShouldBeNull();
        read.GetProperty("author").GetString().ShouldBe("otto");
        read.GetProperty("withdrawn_at").GetString().ShouldNotBeNull();
        (await tenant.Operator.DeleteAsync($"{path}/{id}")).Text.ShouldBe(withdrawn.Text, "a repeat changes nothing");
        (await tenant.Host.QueryScalarAsync("SELECT count(*)::text FROM run_comments WHERE comment LIKE 'wrong run%'")).ShouldBe("0");
    }

    [Fact]
    public async Task I8_Comment_AddedAndWithdrawn_IsAuditedWithoutText()
    {
        var (tenant, path) = await StartSessionForCommentsAsync();
        var id = (await tenant.Operator.PostAsync(path, new { text = "only said here" }))["comment_id"].GetString();
        await tenant.Operator.DeleteAsync($"{path}/{id}");

        var audit = await tenant.Auditor.GetAsync("/api/v1/audit");

        audit["items"].EnumerateArray().Where(i => i.GetProperty("detail").GetString() == id).Select(i => i.GetProperty("action").GetString())
            .ShouldBe(["run.comment.withdraw", "run.comment"]);
        audit.Text.ShouldNotContain("only said here");
    }

    [Fact]
    public async Task I7_AddComment_ContainsSecret_MasksItBeforeStoring()
    {
        var (tenant, path) = await StartSessionForCommentsAsync();

        var written = await tenant.Operator.PostAsync(path, new { text = "log in with password=hunter2-and-more" });

        written["text"].GetString().ShouldBe("log in with password=***");
    }

    [Fact]
    public async Task A02_AddComment_SameIdempotencyKey_CreatesOneComment()
    {
        var (tenant, path) = await StartSessionForCommentsAsync();

        var responses = await Task.WhenAll(
            Enumerable.Range(0, 5).Select(_ => tenant.Operator.PostAsync(path, new { text = "once" }, ("Idempotency-Key", "c-1"))));

        responses.Select(a => a.Text).Distinct().ShouldHaveSingleItem();
        GetCommentTexts(await tenant.Viewer.GetAsync(path)).ShouldBe(["once"]);
    }

    [Fact]
    public async Task AddComment_SessionAtCommentLimit_Returns409()
    {
        var (tenant, path) = await StartSessionForCommentsAsync();
        await fixture.Host.ExecuteSqlAsync($"""
            INSERT INTO run_comments (tenant_id, session_id, comment_id, author, created_at, comment)
            SELECT '{tenant.Name}', {path.Split('/')[4]}, 'cmt-' || n, 'otto', now(), 'n' FROM generate_series(1, {RunComment.MaxPerSession}) n
            """);

        (await tenant.Operator.PostAsync(path, new { text = "one more" })).ShouldBeProblem(409, "too_many_comments");
    }

    private async Task<(TestTenant Tenant, string Path)> StartSessionForCommentsAsync()
    {
        var tenant = fixture.CreateTenant();
        await tenant.SaveHarmlessRunbookAsync();
        return (tenant, $"{BasePath}/{await tenant.StartSessionAsync("rb-harmless")}/comments");
    }

    private static IEnumerable<string?> GetCommentTexts(TestApiResponse page) => page["items"].EnumerateArray().Select(c => c.GetProperty("text").GetString());
}
