using Cavra.Actors.ApiHost.Tests.Support;

namespace Cavra.Actors.ApiHost.Tests.Hosts;

/// <summary>Tests the tenant's SSH CA, which has two keys during a rotation. See docs/guides/ssh-certificates.md.</summary>
[Collection(ApiCollection.Name)]
public class HostCaTests(ApiFixture fixture)
{
    private const string Path = "/api/v1/host-ca";

    [Fact]
    public async Task Ca_IsMadeOnce_RotatedAndRetired()
    {
        var tenant = fixture.NewTenant();
        Keys(await tenant.Admin.Get(Path)).ShouldBeEmpty();

        var made = Keys(await tenant.Admin.Post(Path, new { }));
        made.Length.ShouldBe(1);
        Keys(await tenant.Admin.Post(Path, new { })).ShouldBe(made);
        Keys(await tenant.Admin.Post($"{Path}/retire", new { })).ShouldBe(made, "the only one stays");

        var rotated = Keys(await tenant.Admin.Post($"{Path}/rotate", new { }));
        rotated.Length.ShouldBe(2);
        rotated[1].ShouldBe(made[0]);
        Keys(await tenant.Admin.Post($"{Path}/rotate", new { })).ShouldBe(rotated, "hosts may not know the last one yet");
        Keys(await tenant.Admin.Post($"{Path}/retire", new { })).ShouldBe([rotated[0]]);

        var actions = (await tenant.Auditor.Get("/api/v1/audit"))["items"].EnumerateArray().Select(a => a.GetProperty("action").GetString());
        actions.Count(a => a!.StartsWith("host_ca.", StringComparison.Ordinal)).ShouldBe(3);
    }

    [Fact]
    public async Task Ca_OfAnotherTenant_IsAnother()
    {
        var (mine, theirs) = (fixture.NewTenant(), fixture.NewTenant());

        Keys(await mine.Admin.Post(Path, new { })).ShouldNotBe(Keys(await theirs.Admin.Post(Path, new { })));
    }

    private static string[] Keys(ApiAnswer answer)
    {
        answer.Status.ShouldBe(200, answer.Text);
        return [.. answer["keys"].EnumerateArray().Select(k => k.GetProperty("public_key").GetString()!)];
    }
}
