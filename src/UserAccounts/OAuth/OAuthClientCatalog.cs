using OpenIddict.Abstractions;
using static OpenIddict.Abstractions.OpenIddictConstants;

namespace Cavra.Actors.UserAccounts.OAuth;

/// <summary>Defines the OAuth clients. They are public, and nobody can register others.</summary>
internal sealed class OAuthClientCatalog(IOpenIddictApplicationManager applications, UserAccountOptions options)
{
    public async Task RegisterAsync(CancellationToken cancellationToken)
    {
        foreach (var client in CreateClients())
        {
            if (await applications.FindByClientIdAsync(client.ClientId!, cancellationToken) is { } stored)
                await applications.UpdateAsync(stored, client, cancellationToken);
            else
                await applications.CreateAsync(client, cancellationToken);
        }
    }

    private OpenIddictApplicationDescriptor[] CreateClients()
    {
        var cli = CreateNativeClient(options.CliClientId);
        cli.RedirectUris.Add(new Uri(UserAccountOptions.CliRedirectUri));
        cli.Permissions.UnionWith([Permissions.Endpoints.DeviceAuthorization, Permissions.GrantTypes.DeviceCode]);
        return [cli, CreateAiAgentClient()];
    }

    // All agents share this client. It stores no redirects, because AgentRedirectRules checks them.
    private OpenIddictApplicationDescriptor CreateAiAgentClient()
    {
        var agent = CreateNativeClient(UserAccountOptions.AiAgentClientId);
        agent.AddResourcePermissions(options.McpUri.AbsoluteUri, options.ShortMcpUri.AbsoluteUri);
        return agent;
    }

    // A native client can use any port in a loopback redirect URI (RFC 8252).
    private static OpenIddictApplicationDescriptor CreateNativeClient(string clientId) => new()
    {
        ClientId = clientId,
        ClientType = ClientTypes.Public,
        ApplicationType = ApplicationTypes.Native,
        Permissions =
        {
            Permissions.Endpoints.Authorization,
            Permissions.Endpoints.Token,
            Permissions.Endpoints.Revocation,
            Permissions.GrantTypes.AuthorizationCode,
            Permissions.GrantTypes.RefreshToken,
            Permissions.ResponseTypes.Code,
        },
    };
}
