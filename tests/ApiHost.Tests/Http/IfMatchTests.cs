using Cavra.Actors.ApiHost.Tests.Support;

namespace Cavra.Actors.ApiHost.Tests.Http;

/// <summary>Tests optimistic concurrency: a request with <c>If-Match</c> changes a versioned resource only if the version matches.</summary>
[Collection(ApiCollection.Name)]
public sealed class IfMatchTests(ApiFixture fixture)
{
    /// <summary>For each versioned resource: its collection, a valid body, a value in that body and a replacement for the value.</summary>
    public static TheoryData<string, string, string, string> VersionedResources => new()
    {
        { "kube-clusters", """{"environment":"dev","worker_account":true,"default_namespace":"shop"}""", "shop", "pay" },
        { "hosts", """{"address":"192.0.2.1","user":"deploy","environment":"dev"}""", "deploy", "root" },
        { "schedules", """{"runbook_id":"rb-harmless","environment_profile":"dev-flex","cron":"0 3 * * *"}""", "0 3", "0 4" },
        { "sources", """{"url":"https://git.example/one.git"}""", "one.git", "two.git" },
        { "hooks", """{"kind":"generic","rules":[{"name":"r","ticket":"INC-1"}]}""", "INC-1", "INC-2" },
        { "accounts", """{"kind":"account","description":"one"}""", "one", "two" },
    };

    [Theory]
    [MemberData(nameof(VersionedResources))]
    public async Task IfMatch_PutOrDelete_SucceedsOnlyForCurrentVersion(string kind, string body, string oldValue, string newValue)
    {
        var client = await CreateAdminClientAsync();
        var path = $"/api/v1/{kind}/x1";
        Task<TestApiResponse> SendWithETagAsync(HttpMethod method, string? etag) =>
            IfMatchTests.SendWithIfMatchAsync(client, method, path, body, etag);

        (await SendWithETagAsync(HttpMethod.Put, "\"7\"")).ShouldBeProblem(412, "version_conflict");
        (await SendWithETagAsync(HttpMethod.Put, "*")).ShouldBeProblem(412, "version_conflict");
        var created = await SendWithETagAsync(HttpMethod.Put, "\"0\"");
        created.Status.ShouldBe(201, created.Text);
        var first = (await SendWithETagAsync(HttpMethod.Get, null)).Headers["ETag"];
        created.Headers["ETag"].ShouldBe(first);

        (await SendWithETagAsync(HttpMethod.Put, "\"0\"")).ShouldBeProblem(412, "version_conflict");
        body = body.Replace(oldValue, newValue, StringComparison.Ordinal);
        var second = (await SendWithETagAsync(HttpMethod.Put, $"\"1\", W/{first}")).Headers["ETag"];
        second.ShouldNotBe(first);
        (await SendWithETagAsync(HttpMethod.Delete, first)).ShouldBeProblem(412, "version_conflict");
        (await SendWithETagAsync(HttpMethod.Put, null)).Status.ShouldBe(200);
        (await SendWithETagAsync(HttpMethod.Delete, "*")).Status.ShouldBe(200);
        (await SendWithETagAsync(HttpMethod.Delete, first)).ShouldBeProblem(404, "not_found");
    }

    /// <summary>The version is checked atomically with the write, so a delete never discards a change that the caller has not seen.</summary>
    [Theory]
    [MemberData(nameof(VersionedResources))]
    public async Task IfMatch_ConcurrentChangesToSameVersion_ExactlyOneSucceeds(string kind, string body, string oldValue, string newValue)
    {
        var client = await CreateAdminClientAsync();
        var path = $"/api/v1/{kind}/x1";
        var changedBody = body.Replace(oldValue, newValue, StringComparison.Ordinal);
        for (var round = 0; round < 5; round++)
        {
            var etag = (await SendWithIfMatchAsync(client, HttpMethod.Put, path, body, null)).Headers["ETag"];

            var responses = await Task.WhenAll(
                Enumerable.Range(0, 8)
                    .Select(n => SendWithIfMatchAsync(client, n % 2 == 0 ? HttpMethod.Put : HttpMethod.Delete, path, changedBody, etag)));

            responses.Count(a => a.Status < 300).ShouldBe(1, string.Join('\n', responses.Select(a => a.Text)));
        }
    }

    private static Task<TestApiResponse> SendWithIfMatchAsync(TestApiClient client, HttpMethod method, string path, string body, string? etag) =>
        client.SendAsync(
        method,
        path,
        method == HttpMethod.Put ? new StringContent(body, Encoding.UTF8, "application/json") : null,
        etag is null ? [] : [("If-Match", etag)]);

    private async Task<TestApiClient> CreateAdminClientAsync()
    {
        var tenant = fixture.CreateTenant();
        await tenant.SaveHarmlessRunbookAsync();
        return tenant.CreateClient("ada", "admin", "operator");
    }
}
