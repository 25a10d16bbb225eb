using System.Net;
using Cavra.Actors.Client.Models;
using static Cavra.Actors.Client.Tests.ScriptedServer;

namespace Cavra.Actors.Client.Tests;

public sealed class RequestTests
{
    [Fact]
    public async Task Put_SomeFieldsSet_SendsOnlyThoseWithTokenAndVersion()
    {
        await using var server = await StartAsync(Respond("""{"name":"a/b"}"""));
        var request = new HostRequest { Address = "db", Port = 22, User = null, HostKeys = ["k"], Labels = new Dictionary<string, string> { ["a"] = "b" } };

        var host = await server.Client.Hosts["a/b"].PutAsync(request, new() { IfMatch = "7" });

        host.Name.ShouldBe("a/b");
        var (line, headers, body) = server.Requests.ShouldHaveSingleItem();
        line.ShouldBe("PUT /api/v1/hosts/a%2Fb");
        body.ShouldBe("""{"address":"db","port":22,"host_keys":["k"],"labels":{"a":"b"}}""");
        headers["If-Match"].ShouldBe("\"7\"");
        headers["Authorization"].ShouldBe("Bearer secret");
    }

    [Fact]
    public async Task List_SeveralPages_KeepsFiltersAndFollowsCursors()
    {
        await using var server = await StartAsync(
            Respond("""{"items":[{"runbook_id":"a"}],"next_cursor":"x+y"}"""), Respond("""{"items":[{"runbook_id":"b"}],"next_cursor":null}"""));

        var runbooks = await server.Client.Runbooks.ListAsync(new() { Id = ["a", "b"], Retired = false }).ToListAsync();

        runbooks.Select(runbook => runbook.RunbookId).ShouldBe(["a", "b"]);
        server.Requests.Last().Line.ShouldBe("GET /api/v1/runbooks?id=a&id=b&retired=false&limit=200&cursor=x%2By");
    }

    [Fact]
    public async Task GetAll_SeveralPages_MergesItemsUnchanged()
    {
        await using var server = await StartAsync(Respond("""{"items":[{"new":1}],"next_cursor":"x"}"""), Respond("""{"items":[{"new":2}]}"""));

        var page = await server.Client.Hosts.GetAllAsync();

        page.ToJsonString().ShouldBe("""{"items":[{"new":1},{"new":2}],"next_cursor":null}""");
    }

    [Fact]
    public async Task Post_OutcomeUnknown_RetriesWithSameKeyAndBody()
    {
        await using var server = await StartAsync(
            Respond("<html>", 502), Respond("""{"code":"idempotency_in_progress"}""", 409), Respond("""{"session_id":7}""", 201));

        var run = await server.Client.Executions.PostAsync(new ExecutionRequest { RunbookId = "rb" });

        run.SessionId.ShouldBe(7);
        server.Requests.Count.ShouldBe(3);
        server.Requests.Select(request => (request.Headers["Idempotency-Key"], request.Body)).Distinct().ShouldHaveSingleItem();
    }

    [Fact]
    public async Task Post_OutcomeStaysUnknown_GivesUpAndSaysSo()
    {
        await using var server = await StartAsync(Respond("", 503));

        var error = await Should.ThrowAsync<ApiProblemException>(server.Client.Executions.PostAsync(new ExecutionRequest()));

        error.IsOutcomeUnknown.ShouldBeTrue();
        server.Requests.Count.ShouldBe(5);
    }

    [Fact]
    public async Task Post_OperationWithoutIdempotencyKey_IsNotRetried()
    {
        await using var server = await StartAsync(Respond("", 503));

        await Should.ThrowAsync<ApiProblemException>(server.Client.Accounts["ci"].Tokens.PostAsync(new TokenRequest()));

        server.Requests.ShouldHaveSingleItem();
    }

    [Fact]
    public async Task Post_Refused_ThrowsProblemDetailsWithoutRetrying()
    {
        await using var server = await StartAsync(Respond("""{"code":"validation_failed","errors":{"ticket_id":["is required"]}}""", 400));

        var error = await Should.ThrowAsync<ApiProblemException>(server.Client.Executions.PostAsync(new ExecutionRequest()));

        (error.Status, error.Code, error.IsOutcomeUnknown).ShouldBe((HttpStatusCode.BadRequest, "validation_failed", false));
        error.Problem.Errors.Keys.ShouldBe(["ticket_id"]);
        server.Requests.ShouldHaveSingleItem();
    }

    [Fact]
    public async Task Request_DotSegmentOrLineBreakInHeader_IsNotSent()
    {
        await using var server = await StartAsync(Respond("{}"));

        await Should.ThrowAsync<InvalidRequestException>(server.Client.Accounts["ci"].Tokens[".."].DeleteAsync());
        await Should.ThrowAsync<InvalidRequestException>(server.Client.Executions.PostAsync(new ExecutionRequest(), new() { IdempotencyKey = "a\r\nb: c" }));

        server.Requests.ShouldBeEmpty();
    }

    [Fact]
    public async Task Get_ResponseIsNotJson_Throws()
    {
        await using var server = await StartAsync(Respond("<html>"));

        await Should.ThrowAsync<InvalidResponseException>(server.Client.Me.GetAsync());
    }

    [Fact]
    public void Model_FromOlderOrNewerServer_ReadsMissingFieldsAsEmptyAndKeepsUnknownOnes()
    {
        const string Json = """{"state":"hibernating","steps":[{"command":["ls","-l"]}],"later":true}""";

        var run = SessionView.Parse(Json);

        (run.State, run.Reason, run.Failure.Exists, run.Failure.ExitCode).ShouldBe(("hibernating", "", false, null));
        run.Steps.ShouldHaveSingleItem().Hosts.ShouldBeEmpty();
        run.Steps[0].Command.Items.Select(word => word.Text).ShouldBe(["ls", "-l"]);
        run.ToJsonString().ShouldBe(Json);
    }
}
