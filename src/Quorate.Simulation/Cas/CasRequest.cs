using Quorate.Protocols.CasPaxos;

namespace Quorate.Simulation.Cas;

/// <summary>A change that a client requests from one node.</summary>
/// <param name="Change">What.</param>
/// <param name="Answered">Called on the node's side; the result only with <see cref="AnswerKind.Value"/>.</param>
internal sealed record CasRequest(RegisterChange Change, Action<AnswerKind, RegisterResult?> Answered);
