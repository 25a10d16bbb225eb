using Cavra.Actors.ApiHost.Tests.Support;

namespace Cavra.Actors.ApiHost.Tests.Http;

/// <summary>Tests optimistic concurrency: a request with <c>If-Match</c> changes a versioned resource only if the version matches.</summary>
[Collection(ApiCollection.Name)]
public sealed class IfMatchTests(ApiFixture fixture)
{
    /// <summary>For each versioned resource: its collection, a valid body, a value in that body and a replacement for the value.</summary>
    public static TheoryData<string, string, string, string> Kinds => new()
    {
        { "hosts", """{"address":"192.0.2.1","user":"deploy","environment":"dev"}""", "deploy", "root" },
        { "schedules", """{"runbook_id":"rb-harmless","environment_profile":"dev-flex","cron":"0 3 * * *"}""", "0 3", "0 4" },
        { "sources", """{"url":"https://git.example/one.git"}""", "one.git", "two.git" },
        { "hooks", """{"kind":"generic","rules":[{"name":"r","ticket":"INC-1"}]}""", "INC-1", "INC-2" },
        { "accounts", """{"kind":"account","description":"one"}""", "one", "two" },
    };

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task OutdatedVersion_ChangesNothing_AndTheCurrentOneDoes(string kind, string body, string word, string changed)
    {
        var client = await Client();
        var path = $"/api/v1/{kind}/x1";
        Task<ApiAnswer> Send(HttpMethod method, string? tag) => IfMatchTests.Send(client, method, path, body, tag);

        (await Send(HttpMethod.Put, "\"7\"")).ShouldBeProblem(412, "version_conflict");
        (await Send(HttpMethod.Put, "*")).ShouldBeProblem(412, "version_conflict");
        var made = await Send(HttpMethod.Put, "\"0\"");
        made.Status.ShouldBe(201, made.Text);
        var first = (await Send(HttpMethod.Get, null)).Headers["ETag"];
        made.Headers["ETag"].ShouldBe(first);

        (await Send(HttpMethod.Put, "\"0\"")).ShouldBeProblem(412, "version_conflict");
        body = body.Replace(word, changed, StringComparison.Ordinal);
        var second = (await Send(HttpMethod.Put, $"\"1\", W/{first}")).Headers["ETag"];
        second.ShouldNotBe(first);
        (await Send(HttpMethod.Delete, first)).ShouldBeProblem(412, "version_conflict");
        (await Send(HttpMethod.Put, null)).Status.ShouldBe(200);
        (await Send(HttpMethod.Delete, "*")).Status.ShouldBe(200);
        (await Send(HttpMethod.Delete, first)).ShouldBeProblem(404, "not_found");
    }

    /// <summary>The version is checked atomically with the write, so a delete never discards a change that the caller has not seen.</summary>
    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task ChangesOfOneVersionAtOnce_OneIsMade(string kind, string body, string word, string changed)
    {
        var client = await Client();
        var path = $"/api/v1/{kind}/x1";
        var other = body.Replace(word, changed, StringComparison.Ordinal);
        for (var round = 0; round < 5; round++)
        {
            var tag = (await Send(client, HttpMethod.Put, path, body, null)).Headers["ETag"];

            var answers = await Task.WhenAll(
                Enumerable.Range(0, 8).Select(n => Send(client, n % 2 == 0 ? HttpMethod.Put : HttpMethod.Delete, path, other, tag)));

            answers.Count(a => a.Status < 300).ShouldBe(1, string.Join('\n', answers.Select(a => a.Text)));
        }
    }

    private static Task<ApiAnswer> Send(ApiClient client, HttpMethod method, string path, string body, string? tag) => client.Send(
        method,
        path,
        method == HttpMethod.Put ? new StringContent(body, Encoding.UTF8, "application/json") : null,
        tag is null ? [] : [("If-Match", tag)]);

    private async Task<ApiClient> Client()
    {
        var tenant = fixture.NewTenant();
        await tenant.HarmlessRunbook();
        return tenant.As("ada", "admin", "operator");
    }
}
