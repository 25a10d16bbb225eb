using Cavra.Actors.Domain.Sources;

namespace Cavra.Actors.Domain.Tests.Sources;

public sealed class RepositoryAddressTests
{
    [Theory]
    [InlineData("https://shop@dev.azure.com/shop/My%20Ops/_git/runbooks", "https://dev.azure.com/shop/My%20Ops/_git/runbooks", "shop")]
    [InlineData("https://ann%40corp.example@git.example/scm/ops/runbooks.git", "https://git.example/scm/ops/runbooks.git", "ann@corp.example")]
    [InlineData("https://bitbucket.org/shop/runbooks.git", null, "x-token-auth")]
    [InlineData("https://gitlab.com/shop/platform/runbooks", null, "git")]
    [InlineData("git@ssh.dev.azure.com:v3/shop/My%20Ops/runbooks", null, "git")]
    [InlineData("ssh://tfs.example:22/DefaultCollection/Ops/_git/runbooks", null, "git")]
    [InlineData("ssh://git@bitbucket.example:7999/ops/runbooks.git", null, "git")]
    public void ParseUrl_CloneUrlOfAProvider_IsAccepted(string url, string? gitUrl, string tokenUser)
    {
        var address = RepositoryAddress.ParseUrl(url).ShouldNotBeNull();

        (address.Url, address.TokenUser).ShouldBe((gitUrl ?? url, tokenUser));
    }

    [Theory]
    [InlineData("ann:secret")]
    [InlineData("ann%3Asecret")]
    [InlineData("ann%0Ahost=other")]
    [InlineData("ann%0A")]
    [InlineData("ghp_example")]
    [InlineData("glpat-example")]
    [InlineData("a1b2c3d4e5f6a1b2c3d4e5f6a1b2c3d4")]
    public void ParseUrl_SecretInPlaceOfTheUser_IsRefused(string user) => RepositoryAddress.ParseUrl($"https://{user}@git.example/ops.git").ShouldBeNull();

    [Theory]
    [InlineData("https://git.example/ops/main.git", "../role.git", "https://git.example/ops/role.git")]
    [InlineData("https://git.example/ops/main/", "./role", "https://git.example/ops/main/role")]
    [InlineData("git@git.example:ops/main.git", "../../shared/role.git", "git@git.example:shared/role.git")]
    [InlineData("https://git.example:8443/ops/main.git", "git@git.example:ops/role.git", "https://git.example:8443/ops/role.git")]
    [InlineData("https://git.example/ops/main.git", "git@other.example:ops/role.git", "git@other.example:ops/role.git")]
    [InlineData("https://git.example/main.git", "../../other.example/role.git", null)]
    [InlineData("https://git.example/main.git", "/srv/role.git", null)]
    [InlineData("https://git.example/main.git", "file:///srv/role.git", null)]
    [InlineData("https://git.example/main.git", "http://git.example/role.git", null)]
    public void ResolveSubmoduleUrl_Url_IsResolvedOrRefused(string parent, string url, string? expected) =>
        (RepositoryAddress.ParseUrl(parent)!.ResolveSubmoduleUrl(url)?.Url).ShouldBe(expected);
}
