using System.Text.Json.Serialization;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Sessions;

/// <summary>The program by which an account acts as another one on its host.</summary>
[GenerateSerializer, Alias("cavra.become-method")]
[JsonConverter(typeof(SnakeCaseEnumConverter<BecomeMethod>))]
public enum BecomeMethod
{
    /// <summary>sudo.</summary>
    Sudo,

    /// <summary>doas of OpenBSD; it takes passwords from a terminal only, which steps do not have.</summary>
    Doas,
}
