using Cavra.Actors.ApiHost.Tests.Support;

namespace Cavra.Actors.ApiHost.Tests.Databases;

[Collection(ApiCollection.Name)]
public sealed class DatabaseTlsTests(ApiFixture fixture)
{
    private const string Remote = "postgresql://db.invalid/shop";
    private const string Required = "?sslmode=require";

    [Theory]
    [InlineData("prod", Remote, Required)]
    [InlineData("prod", "mysql://192.0.2.7:3306/shop", Required)]
    [InlineData("prod", "mariadb://localhost.invalid/shop?connect_timeout=5", "&sslmode=require")]
    [InlineData("prod", Remote + "?application_name=sslmode%3Ddisable", "&sslmode=require")]
    [InlineData("prod", Remote + "?sslmode=disable", "")]
    [InlineData("prod", Remote + "?sslmode=prefer", "")]
    [InlineData("prod", "mysql://db.invalid/shop?ssl-mode=DISABLED", "")]
    [InlineData("prod", "postgresql://LOCALHOST/shop", "")]
    [InlineData("prod", "postgresql://127.0.0.2/shop", "")]
    [InlineData("prod", "mysql://[::1]:3306/shop", "")]
    [InlineData("staging", Remote, "")]
    public async Task Add_UrlWithoutChoice_RequiresTlsOnAnotherMachineInProd(string environment, string url, string added) =>
        (await SaveAsync(fixture.CreateTenant(), environment, url)).ShouldBe(url + added);

    [Theory]
    [InlineData("staging", Remote, Remote, Required)]
    [InlineData("prod", "postgresql://127.0.0.1/shop", Remote, Required)]
    [InlineData("prod", Remote, "postgresql://other.invalid/shop", Required)]
    [InlineData("prod", Remote, Remote, "")]
    [InlineData("prod", Remote, Remote + "?connect_timeout=5", "")]
    public async Task Edit_StoredEntryWithoutChoice_RequiresTlsOnlyIfItMoves(string environment, string stored, string url, string added)
    {
        var tenant = fixture.CreateTenant();
        await SaveAsync(tenant, environment, stored);
        await tenant.RemoveTlsChoiceAsync("shop");

        (await SaveAsync(tenant, "prod", url)).ShouldBe(url + added);
    }

    [Fact]
    public async Task Put_SameRequestAgain_KeepsTls()
    {
        var tenant = fixture.CreateTenant();
        await SaveAsync(tenant, "prod", Remote);

        (await SaveAsync(tenant, "prod", Remote)).ShouldBe(Remote + Required);
    }

    private static async Task<string?> SaveAsync(TestTenant tenant, string environment, string url)
    {
        using var password = new ByteArrayContent("not a password"u8.ToArray());
        password.Headers.ContentType = new("application/octet-stream");
        await tenant.Admin.SendAsync(HttpMethod.Put, $"/api/v1/credentials/cred-db?scope={environment}", password);
        var saved = await tenant.Admin.PutAsync("/api/v1/databases/shop", new { environment, url, read_credential = "cred-db" });
        saved.Status.ShouldBeOneOf([200, 201], saved.Text);
        return saved["url"].GetString();
    }
}
